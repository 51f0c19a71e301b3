// One key: its value, its history and its lease.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { isClaimKey } from "@raftkv/client/node-connection";
import { HIDDEN_KEY_WARNING, isHiddenFromPrograms } from "@raftkv/core/deno-kv";
import { commit, type Entry, readEntry } from "../api/store.ts";
import { countWithNoun, formatInteger } from "../format.ts";
import { LeaseCountdown } from "../leases/countdown.tsx";
import { LostClaimWarning } from "../leases/lost_claim.tsx";
import { isUnderAnyPrefix } from "../permissions.ts";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { FormDialog } from "../ui/dialog.tsx";
import { LabeledValue } from "../ui/fact.tsx";
import { QueryResultView } from "../ui/loaded.tsx";
import { RevisionTime } from "../ui/time.tsx";
import { useStoreQuery } from "../ui/use_query.ts";
import { Author } from "./author.tsx";
import { CopyAndRenameButtons } from "./copy_key.tsx";
import { KeyEditorDialog } from "./editor.tsx";
import { nameOfKey } from "./names.ts";
import { hasUnsavedDraft } from "./unsaved.ts";
import { ENCODING_LABELS } from "./value.ts";
import { ValueView } from "./value_view.tsx";

/** The largest key and value of the HTTP API. Deno KV and etcd's API can write larger ones. */
const [KEY_BYTES_MAX, VALUE_BYTES_MAX] = [2_048, 1_048_576];

/** Shows a key's value and metadata, with buttons for the changes that the user may make. */
export function KeyCard({ name }: { readonly name: string }): JSX.Element {
  // Move the focus here, or a keyboard user would have to tab through the rest of the key list.
  useEffect(() => document.querySelector<HTMLElement>("#key h2")?.focus(), []);
  const sizeBytes = new TextEncoder().encode(name).length;
  if (sizeBytes <= KEY_BYTES_MAX) return <KeyCardBody name={name} />;
  return (
    <Card id="key" title={<code>{nameOfKey(name)}</code>}>
      <p>
        This key has {countWithNoun(sizeBytes, "byte")}. The dashboard opens keys of up to{" "}
        {formatInteger(KEY_BYTES_MAX)}: use the client that wrote it, or <code>raftkv list</code>.
      </p>
    </Card>
  );
}

function KeyCardBody({ name }: { readonly name: string }): JSX.Element {
  const { route, node } = useSession();
  const { revision } = route;
  const query = useStoreQuery((known?: Entry | null) => readEntry(name, revision, { known }), {
    key: [name],
    revision,
  });
  const [isEditing, setEditing] = useState(false);
  const [toDelete, setToDelete] = useState<Entry | null>(null);
  const entry = query.value ?? null;
  const mayWrite = entry !== null && revision === undefined &&
    isUnderAnyPrefix(node.permissions.write, name);
  const isChangeable = entry !== null && revision === undefined &&
    entry.bytes.length <= VALUE_BYTES_MAX;
  const mayEdit = mayWrite && isChangeable;
  // An unsaved draft can still be opened after its key was deleted.
  const hasDraft = query.value !== undefined && revision === undefined &&
    hasUnsavedDraft({ name, isNew: false });
  const controls = (
    <div class="row">
      <a href={hrefOf({ ...route, key: undefined })}>Close</a>
      <a href={hrefOf({ page: "changes", key: name })}>History</a>
      <CopyAndRenameButtons name={name} entry={isChangeable ? entry : null} />
      {mayWrite && <button type="button" onClick={() => setToDelete(entry)}>Delete</button>}
      {(mayEdit || hasDraft) && (
        <button
          type="button"
          class="primary"
          onClick={() => setEditing(true)}
        >
          Edit
        </button>
      )}
    </div>
  );
  return (
    <Card id="key" title={<code>{nameOfKey(name)}</code>} controls={controls}>
      <QueryResultView query={query}>
        {(entry) =>
          entry
            ? <EntryView name={name} entry={entry} />
            : <p class="quiet">This key does not exist{revision && " at this revision"}.</p>}
      </QueryResultView>
      {hasDraft && !isEditing && (
        <p class="notice warning">You have an unsaved draft. Edit opens it.</p>
      )}
      {entry && isHiddenFromPrograms(name) && <p class="notice warning">{HIDDEN_KEY_WARNING}</p>}
      {mayWrite && !mayEdit && <p class="quiet">The dashboard edits values of up to 1 MiB.</p>}
      {entry && revision === undefined && <Author name={name} modRevision={entry.modRevision} />}
      {isEditing && (
        <KeyEditorDialog
          name={name}
          isNew={false}
          latest={entry}
          onClose={() => setEditing(false)}
        />
      )}
      {toDelete && (
        <DeleteKeyDialog
          name={name}
          entry={toDelete}
          onClose={() => setToDelete(null)}
        />
      )}
    </Card>
  );
}

function DeleteKeyDialog({ name, entry: { modRevision, lease }, onClose }: {
  readonly name: string;
  readonly entry: Entry;
  readonly onClose: () => void;
}): JSX.Element {
  return (
    <FormDialog
      title={`Delete ${nameOfKey(name)}?`}
      verb="Delete"
      onClose={onClose}
      change={(id) => commit([{ key: name, expected: modRevision, value: null }], id)}
    >
      {isClaimKey(name, lease) ? <LostClaimWarning /> : (
        <p>
          {lease === null
            ? "You can undo this under Changes while the store keeps the revision."
            : "This key has a lease. You cannot undo this once the lease has ended."}
        </p>
      )}
    </FormDialog>
  );
}

function EntryView({ name, entry }: { readonly name: string; readonly entry: Entry }): JSX.Element {
  const { revision } = useSession().route;
  const { bytes, encoding, modRevision, version, lease } = entry;
  return (
    <>
      <ValueView name={name} entry={entry} />
      <dl>
        <LabeledValue name="Stored as">
          {ENCODING_LABELS[encoding]}, {countWithNoun(bytes.length, "byte")}
        </LabeledValue>
        <LabeledValue name="Version">{formatInteger(version)}</LabeledValue>
        <LabeledValue
          name="Changed at"
          note={<RevisionTime revision={modRevision} prefix={name} />}
        >
          revision {formatInteger(modRevision)}
        </LabeledValue>
        {revision === undefined && (
          <LabeledValue name="Time to live" note={lease && `lease ${lease}`}>
            {lease === null ? "unlimited" : <LeaseCountdown id={lease} />}
          </LabeledValue>
        )}
      </dl>
    </>
  );
}
