/**
 * The page of the keys: folders on one side, a value on the other.
 *
 * @module
 */

import { useLayoutEffect, useState } from "preact/hooks";
import type { JSX } from "preact";
import { Rollback } from "../changes/rollback.tsx";
import { WriteCard } from "../cluster/write_card.tsx";
import { coveredParts, covers } from "../permissions.ts";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { Form } from "../ui/form.tsx";
import { Readable } from "../ui/readable.tsx";
import { RevisionTime } from "../ui/time.tsx";
import { DeleteFolder } from "./delete_folder.tsx";
import { Editor } from "./editor.tsx";
import { KeyCard } from "./key_card.tsx";
import { FolderList, SearchList } from "./key_list.tsx";
import { crumbsOf } from "./names.ts";

/** Shows the keys. */
export function KeysPage(): JSX.Element {
  const { route, node: { permissions }, lastCommit } = useSession();
  const { prefix = "", key, search, revision } = route;
  const [isCreating, setCreating] = useState(false);
  // The condition of a write reads the key.
  const writable = coveredParts(permissions.write, prefix).find((part) =>
    covers(permissions.read, part)
  );
  const mayCreate = writable !== undefined && revision === undefined;
  return (
    <>
      <RevisionPicker />
      <div class="columns wide-last">
        <Card
          id="folder"
          title={<Breadcrumbs />}
          controls={mayCreate && (
            <button type="button" onClick={() => setCreating(true)}>New key</button>
          )}
        >
          <Readable>
            <Form
              key={prefix}
              class="inline"
              onSubmit={({ search }) =>
                location.hash = hrefOf({ ...route, search, after: undefined })}
            >
              <input
                type="search"
                name="search"
                defaultValue={search}
                aria-label="Text in keys or values"
                placeholder="Text in keys or values"
              />
              <button type="submit">Search</button>
            </Form>
            {search === undefined ? <FolderList /> : <SearchList />}
            {search === undefined && <FolderActions key={`actions ${prefix}`} />}
          </Readable>
        </Card>
        <div class="stack">
          {key === undefined
            ? <p class="placeholder quiet">Choose a key to see its value.</p>
            : <KeyCard key={key} name={key} />}
          {lastCommit && revision === undefined && <WriteCard />}
        </div>
      </div>
      {isCreating && (
        <Editor
          name={writable ?? prefix}
          latest={null}
          onClose={() => setCreating(false)}
        />
      )}
    </>
  );
}

/** Offers the changes of all keys in the folder. */
function FolderActions(): JSX.Element {
  const { route: { prefix = "", revision }, node: { permissions } } = useSession();
  const [open, setOpen] = useState<"rollback" | "delete" | null>(null);
  const mayWrite = covers(permissions.write, prefix);
  const onClose = () => setOpen(null);
  return (
    <div class="row">
      <a href={hrefOf({ page: "changes", prefix })}>Folder history</a>
      {mayWrite && <button type="button" onClick={() => setOpen("rollback")}>Roll back…</button>}
      {mayWrite && prefix !== "" && revision === undefined && (
        <button
          type="button"
          onClick={() => setOpen("delete")}
        >
          Delete folder…
        </button>
      )}
      {open === "rollback" && <Rollback prefix={prefix} to={revision} onClose={onClose} />}
      {open === "delete" && <DeleteFolder prefix={prefix} onClose={onClose} />}
    </div>
  );
}

function Breadcrumbs(): JSX.Element {
  const { prefix = "", revision } = useSession().route;
  return (
    <span class="row breadcrumbs">
      <a href={hrefOf({ page: "keys", revision })}>All keys</a>
      {crumbsOf(prefix).map(({ prefix, name }) => (
        <a key={prefix} href={hrefOf({ page: "keys", prefix, revision })}>{name}</a>
      ))}
    </span>
  );
}

/** Shows the revision of the view as a slider and as a number. */
function RevisionPicker(): JSX.Element {
  const { route, node } = useSession();
  const { revision, prefix } = route;
  // The input of a user who still drags or types.
  const [pending, setPending] = useState<string | null>(null);
  useLayoutEffect(() => setPending(null), [revision]);
  const min = Math.max(1, node.compactRevision);
  const field = {
    min,
    max: node.revision,
    value: pending ?? revision ?? node.revision,
    onInput: ({ target }: Event) => setPending((target as HTMLInputElement).value),
    onChange: ({ target }: Event) => {
      const wanted = Math.max(min, Math.round((target as HTMLInputElement).valueAsNumber));
      const next = wanted < node.revision ? wanted : undefined;
      if (next === revision) setPending(null);
      location.replace(hrefOf({ ...route, revision: next }));
    },
  };
  return (
    <div id="revision" class={`card ${revision ? "warning" : ""}`}>
      <label class="inline">
        Revision <input type="number" {...field} />
      </label>
      <input type="range" aria-label="Go back in time" {...field} />
      {revision === undefined
        ? <p class="row end quiet">The present. Drag to see the past.</p>
        : (
          <p class="row end">
            <b>The past, read-only</b>
            <RevisionTime revision={revision} prefix={prefix} />
            <a href={hrefOf({ page: "changes", prefix, from: revision })}>Changes since</a>
            <a href={hrefOf({ ...route, revision: undefined })}>Back to now</a>
          </p>
        )}
    </div>
  );
}
