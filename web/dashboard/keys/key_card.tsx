/**
 * One key: its value, its history and its lease.
 *
 * @module
 */

import type { JSX } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { printable } from "@raftkv/core/api/printable";
import { commit, type Entry, readEntry } from "../api/store.ts";
import { counted, grouped } from "../format.ts";
import { LeaseCountdown } from "../leases/countdown.tsx";
import { covers } from "../permissions.ts";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { Dialog } from "../ui/dialog.tsx";
import { Choice } from "../ui/form.tsx";
import { Loaded } from "../ui/loaded.tsx";
import { useStoreQuery } from "../ui/use_query.ts";
import { Author } from "./author.tsx";
import { Editor } from "./editor.tsx";
import { display, type Encoding, ENCODINGS } from "./value.ts";

/** Shows a key, and the changes that the token allows. */
export function KeyCard({ name }: { readonly name: string }): JSX.Element {
  const { route: { revision }, node } = useSession();
  const query = useStoreQuery((known?: Entry | null) => readEntry(name, revision, { known }), {
    key: [name],
    revision,
  });
  const [isEditing, setEditing] = useState(false);
  const [toDelete, setToDelete] = useState<Entry | null>(null);
  const entry = query.value ?? null;
  const mayWrite = entry !== null && revision === undefined && covers(node.permissions.write, name);
  // The card is a whole list away from its link, for a keyboard and on a phone.
  useEffect(() => document.querySelector<HTMLElement>("#key h2")?.focus(), []);
  const controls = (
    <div class="row">
      <a href={hrefOf({ page: "changes", prefix: name })}>History</a>
      {mayWrite && <button type="button" onClick={() => setToDelete(entry)}>Delete</button>}
      {mayWrite && (
        <button type="button" class="primary" onClick={() => setEditing(true)}>Edit</button>
      )}
    </div>
  );
  return (
    <Card id="key" title={<code>{printable(name)}</code>} controls={controls}>
      <Loaded query={query}>
        {(entry) =>
          entry
            ? <EntryView entry={entry} />
            : <p class="quiet">This key does not exist{revision && " at this revision"}.</p>}
      </Loaded>
      {entry && revision === undefined && <Author name={name} modRevision={entry.modRevision} />}
      {isEditing && <Editor name={name} latest={entry} onClose={() => setEditing(false)} />}
      {toDelete && (
        <Dialog
          title={`Delete ${printable(name)}?`}
          verb="Delete"
          onClose={() => setToDelete(null)}
          change={(id) => commit([{ key: name, expected: toDelete.modRevision, value: null }], id)}
        >
          <p>You can undo this under Changes while the store keeps the revision.</p>
        </Dialog>
      )}
    </Card>
  );
}

function EntryView({ entry }: { readonly entry: Entry }): JSX.Element {
  const { revision } = useSession().route;
  const { bytes, encoding, modRevision, version, lease } = entry;
  const [shownAs = encoding, showAs] = useState<Encoding>();
  const text = useMemo(() => display(entry, shownAs), [modRevision, shownAs]);
  return (
    <>
      <Choice legend="Show as" options={ENCODINGS} chosen={shownAs} onChoose={showAs} />
      <pre tabIndex={0}>{text}</pre>
      <dl>
        <div>
          <dt>Stored as</dt>
          <dd>{ENCODINGS[encoding]}, {counted(bytes.length, "byte")}</dd>
        </div>
        <div>
          <dt>Version</dt>
          <dd>{grouped(version)}</dd>
        </div>
        <div>
          <dt>Changed at</dt>
          <dd>revision {grouped(modRevision)}</dd>
        </div>
        {lease !== null && revision === undefined && (
          <div>
            <dt>Lease {lease}</dt>
            <dd>
              <LeaseCountdown id={lease} />
            </dd>
          </div>
        )}
      </dl>
    </>
  );
}
