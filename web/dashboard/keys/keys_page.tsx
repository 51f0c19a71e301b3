/**
 * The page of the keys: folders on one side, a value on the other.
 *
 * @module
 */

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { printable } from "@raftkv/core/api/printable";
import { WriteCard } from "../cluster/write_card.tsx";
import { coveredParts, covers } from "../permissions.ts";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { Form } from "../ui/form.tsx";
import { Readable } from "../ui/readable.tsx";
import { Editor } from "./editor.tsx";
import { KeyCard } from "./key_card.tsx";
import { FolderList, SearchList } from "./key_list.tsx";
import { RevisionPicker } from "./revision_picker.tsx";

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

function Breadcrumbs(): JSX.Element {
  const { prefix = "", revision } = useSession().route;
  return (
    <span class="row breadcrumbs">
      <a href={hrefOf({ page: "keys", revision })}>All keys</a>
      {[...prefix.matchAll(/[^/]*\/|[^/]+/g)].map(({ 0: name, index }) => (
        <a
          key={index}
          href={hrefOf({ page: "keys", prefix: prefix.slice(0, index) + name, revision })}
        >
          {printable(name)}
        </a>
      ))}
    </span>
  );
}
