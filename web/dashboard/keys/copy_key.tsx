// The dialog that copies or renames a key, in one transaction that overwrites no other key.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { isClaimKey } from "@raftkv/client/node-connection";
import { denoKeyOf, printKey } from "@raftkv/core/deno-kv";
import { type Commit, commit, type Entry, hasCode, send } from "../api/store.ts";
import { LostClaimWarning } from "../leases/lost_claim.tsx";
import { isUnderAnyPrefix } from "../permissions.ts";
import { hrefOfKey } from "../route.ts";
import { useSession } from "../session.ts";
import { FormDialog } from "../ui/dialog.tsx";
import { KeyField } from "./key_field.tsx";
import { nameOfKey, newKeyOfText, tryKeyOfText } from "./names.ts";
import { hasUnsavedDraft } from "./unsaved.ts";

/** The key to copy or rename, with the version of it that the user sees. */
interface SourceKey {
  readonly name: string;
  readonly entry: Entry;
}

type CopyOrRename = "Copy" | "Rename";

/**
 * Shows the buttons Copy and Rename, each only if there is an entry and the user's permissions allow
 * it. An open dialog stays when the entry disappears, as after a rename whose response was lost.
 */
export function CopyAndRenameButtons(
  { name, entry }: { readonly name: string; readonly entry: Entry | null },
): JSX.Element {
  const { write } = useSession().node.permissions;
  const [open, setOpen] = useState<SourceKey & { verb: CopyOrRename } | null>(null);
  const button = (verb: CopyOrRename) =>
    entry && (
      <button
        type="button"
        onClick={() => setOpen({ name, entry, verb })}
      >
        {verb}…
      </button>
    );
  return (
    <>
      {write.length > 0 && button("Copy")}
      {isUnderAnyPrefix(write, name) && button("Rename")}
      {open && <CopyOrRenameDialog {...open} onClose={() => setOpen(null)} />}
    </>
  );
}

/** Asks for the new name, copies or renames the key, and then opens the new key. */
function CopyOrRenameDialog({ verb, name, entry, onClose }: SourceKey & {
  readonly verb: CopyOrRename;
  readonly onClose: () => void;
}): JSX.Element {
  const { delimiter } = useSession().route;
  const [typed, setTyped] = useState(denoKeyOf(name) === null ? name : printKey(name));

  /** The TTL that each attempt sent, by idempotency key. A retry must send the same TTL. */
  const [ttls] = useState(new Map<string, number>());

  function write(key: string, idempotencyKey: string): Promise<Commit> {
    const ttl = ttls.get(idempotencyKey);
    const id = ttl === undefined ? idempotencyKey : `${idempotencyKey}-ttl`;
    const value = ttl === undefined ? entry : { ...entry, lease: null, ttl };
    const creation = { key, expected: 0, value };
    if (verb === "Copy") return commit([creation], id);
    const deletion = { key: name, expected: entry.modRevision, value: null };
    const conflict = "A key of that name exists, or this key has changed";
    return commit([creation, deletion], id, { conflict });
  }

  async function change(idempotencyKey: string): Promise<Commit> {
    const isUnchanged = typed === name || tryKeyOfText(typed, name) === name;
    if (isUnchanged) throw new Error("Nothing was written: Give the key another name");
    const key = newKeyOfText(typed, { folder: name, delimiter });
    const done = await write(key, idempotencyKey).catch(async (error) => {
      if (!hasCode(error, "lease_not_found")) throw error;
      // The lease behind a key's TTL cannot be shared, so give the new key the remaining time as its
      // own TTL. If the lease has really ended, this read fails.
      const { ttl } = await send("leaseTimeToLive", { lease: entry.lease! });
      ttls.set(idempotencyKey, Math.max(Math.ceil(ttl), 1));
      return await write(key, idempotencyKey);
    });
    location.hash = hrefOfKey(key, delimiter);
    return done;
  }

  return (
    <FormDialog title={`${verb} ${nameOfKey(name)}`} verb={verb} change={change} onClose={onClose}>
      <KeyField label="New name" text={typed} folder={name} onInput={setTyped} />
      {entry.lease !== null && <p>The new key expires together with this one.</p>}
      {hasUnsavedDraft({ name, isNew: false }) && (
        <p class="notice warning">The new key gets the stored value, not your unsaved draft.</p>
      )}
      {verb === "Rename" && isClaimKey(name, entry.lease) && <LostClaimWarning />}
      {verb === "Rename" && <p class="quiet">The history stays under the old name.</p>}
    </FormDialog>
  );
}
