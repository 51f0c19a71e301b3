// The page of the keys: a folder, and beside it the key that is open.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { JSX } from "preact";
import { RollbackDialog } from "../changes/rollback.tsx";
import { isUnderAnyPrefix, permittedPrefixesWithin } from "../permissions.ts";
import { EXTRA_FOLDER_DELIMITERS, hrefOf } from "../route.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { Form } from "../ui/form.tsx";
import { IfPrefixReadable } from "../ui/readable.tsx";
import { DeleteFolderDialog } from "./delete_folder.tsx";
import { KeyEditorDialog } from "./editor.tsx";
import { KeyCard } from "./key_card.tsx";
import { FolderList, LargestList, SearchList } from "./key_list.tsx";
import { crumbsOf } from "./names.ts";
import { PastRevisionBar } from "./past_bar.tsx";
import { StoreMemoryQuotaNote } from "./quota_note.tsx";
import { hasUnsavedDraft } from "./unsaved.ts";

/** Shows the keys. */
export function KeysPage(): JSX.Element {
  const { route, node: { permissions } } = useSession();
  const { prefix = "", key, revision } = route;
  const [isCreating, setCreating] = useState(false);
  const [isChoosingTime, setChoosingTime] = useState(false);
  // Creating a key needs read permission too, because the write is conditional.
  const writable = permittedPrefixesWithin(permissions.write, prefix).find((part) =>
    isUnderAnyPrefix(permissions.read, part)
  );
  const showsPast = isChoosingTime || revision !== undefined;
  const controls = (
    <div class="row">
      {!showsPast && (
        <button type="button" onClick={() => setChoosingTime(true)}>Go back in time…</button>
      )}
      {writable !== undefined && revision === undefined && (
        <button
          type="button"
          onClick={() => setCreating(true)}
        >
          New key
        </button>
      )}
    </div>
  );
  return (
    <>
      {showsPast && <PastRevisionBar onClose={() => setChoosingTime(false)} />}
      <div class={key === undefined ? "stack" : "columns wide-last"}>
        <Card id="folder" title={<Breadcrumbs />} controls={controls}>
          {!isCreating && hasUnsavedDraft({ name: writable ?? prefix, isNew: true }) && (
            <p class="notice warning">You have an unsaved draft. New key opens it.</p>
          )}
          <IfPrefixReadable>
            <FolderBrowser />
          </IfPrefixReadable>
        </Card>
        <div class="stack">
          {key !== undefined && <KeyCard key={key} name={key} />}
        </div>
      </div>
      {isCreating && (
        <KeyEditorDialog
          name={writable ?? prefix}
          isNew
          latest={null}
          onClose={() => setCreating(false)}
        />
      )}
    </>
  );
}

/** Shows the keys of the open folder or the search results, with the controls for order and search. */
function FolderBrowser(): JSX.Element {
  const { route, showAfresh } = useSession();
  const { prefix, search, sort, delimiter, match } = route;
  const firstPage = { ...route, after: undefined, before: undefined };
  const searchField = useRef<HTMLInputElement>(null);
  // The field follows Back and links, and otherwise keeps what the user types.
  useLayoutEffect(() => void (searchField.current!.value = search ?? ""), [prefix, search]);
  const sortedBy = (order: typeof sort, title: string) => (
    <a href={hrefOf({ ...firstPage, sort: order })} aria-current={sort === order}>{title}</a>
  );
  return (
    <>
      <div class="row">
        {search === undefined && (
          <div class="switch">
            {sortedBy(undefined, "By name")}
            {sortedBy("size", "Largest first")}
          </div>
        )}
        {search === undefined && (
          <label class="inline">
            Folders end at
            <select
              aria-label="Folders end at"
              onChange={({ currentTarget: { value } }) =>
                location.hash = hrefOf({
                  ...firstPage,
                  delimiter: EXTRA_FOLDER_DELIMITERS.find((each) => each === value),
                })}
              value={delimiter ?? "/"}
            >
              {["/", ...EXTRA_FOLDER_DELIMITERS].map((each) => <option key={each}>{each}</option>)}
            </select>
          </label>
        )}
        {search !== undefined && (
          <label class="inline">
            <input
              type="checkbox"
              checked={match === "case"}
              onChange={() =>
                location.hash = hrefOf({ ...firstPage, match: match ? undefined : "case" })}
            />
            Match case
          </label>
        )}
        <Form
          class="inline"
          onSubmit={({ search }) => showAfresh({ ...firstPage, search })}
        >
          <input
            type="search"
            name="search"
            ref={searchField}
            aria-label="Text in keys or values"
            placeholder="Key or value"
          />
          <button type="submit">Search</button>
        </Form>
      </div>
      {search !== undefined ? <SearchList /> : sort === "size" ? <LargestList /> : <FolderList />}
      {search === undefined && sort === "size" && <StoreMemoryQuotaNote />}
      {search === undefined && <FolderActions key={`actions ${prefix}`} />}
    </>
  );
}

/** Shows the actions on a whole folder: its history, Roll back and Delete folder. */
function FolderActions(): JSX.Element {
  const { route: { prefix = "", revision }, node: { permissions } } = useSession();
  const [open, setOpen] = useState<"rollback" | "delete" | null>(null);
  const mayWrite = isUnderAnyPrefix(permissions.write, prefix);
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
      {open === "rollback" && <RollbackDialog prefix={prefix} to={revision} onClose={onClose} />}
      {open === "delete" && <DeleteFolderDialog prefix={prefix} onClose={onClose} />}
    </div>
  );
}

function Breadcrumbs(): JSX.Element {
  const { prefix = "", revision, sort, delimiter } = useSession().route;
  return (
    <span class="row breadcrumbs">
      <a href={hrefOf({ page: "keys", revision, sort, delimiter })}>All keys</a>
      {crumbsOf(prefix, delimiter).map(({ prefix, name }) => (
        <a key={prefix} href={hrefOf({ page: "keys", prefix, revision, sort, delimiter })}>
          {name}
        </a>
      ))}
    </span>
  );
}
