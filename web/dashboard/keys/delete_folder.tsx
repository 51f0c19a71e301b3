// The dialog that deletes all keys of a folder.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { deletePrefix, type PrefixDeleted } from "@raftkv/client/bulk";
import { readStale, send } from "../api/store.ts";
import { IfUndoAvailable } from "../changes/undo_offer.tsx";
import { countWithNoun, formatInteger } from "../format.ts";
import { LostClaimWarning } from "../leases/lost_claim.tsx";
import { LOCK_AND_ELECTION_PREFIXES } from "../leases/queues.ts";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";
import { FormDialog } from "../ui/dialog.tsx";
import type { FormFields } from "../ui/form.tsx";
import { QueryResultView } from "../ui/loaded.tsx";
import { useBulkProgress } from "../ui/use_bulk.tsx";
import { useStoreQuery } from "../ui/use_query.ts";
import { nameOfPrefix } from "./names.ts";

/** The dialog that confirms and deletes all keys under a prefix, and then offers to undo that. */
export function DeleteFolderDialog(
  { prefix, onClose }: { readonly prefix: string; readonly onClose: () => void },
): JSX.Element {
  const query = useStoreQuery(() => readStale("folder", { prefix, limit: 1 }), { key: [prefix] });
  const hasClaims = LOCK_AND_ELECTION_PREFIXES.some((claims) =>
    claims.startsWith(prefix) || prefix.startsWith(claims)
  );
  const { options, progress } = useBulkProgress("deleted");
  const level = useSession().node.history?.memory.level;
  const [wasFull] = useState(level === "full");
  const [result, setResult] = useState<PrefixDeleted | null>(null);

  async function remove(_: string, { word }: FormFields): Promise<undefined> {
    if (word !== "delete") throw new Error('Nothing was deleted: Type "delete" to confirm');
    setResult(await deletePrefix(send, prefix, options));
  }

  if (result !== null) {
    const { deleted, batches, firstRevision, revision } = result;
    const change = hrefOf({ page: "changes", prefix, from: firstRevision - 1, revision });
    return (
      <FormDialog key="done" title={`Deleted ${countWithNoun(deleted, "key")}`} onClose={onClose}>
        <p>
          {batches > 1 &&
            `This took ${formatInteger(batches)} transactions, so it was not atomic. `}
          {deleted > 0 && !hasClaims && (
            <IfUndoAvailable to={firstRevision - 1} until={revision}>
              <a href={change}>See or undo the deletion</a>
            </IfUndoAvailable>
          )}
        </p>
        {wasFull && (level === "full"
          ? <p class="notice warning">The store is still full.</p>
          : <p class="notice good">The store accepts writes again.</p>)}
      </FormDialog>
    );
  }
  return (
    <FormDialog
      title={`Delete ${nameOfPrefix(prefix)}?`}
      verb="Delete"
      change={remove}
      staysOpen
      onClose={onClose}
    >
      <QueryResultView query={query}>
        {({ count }) => (
          <p>
            This deletes{" "}
            <b>{countWithNoun(count, "key")}</b>, including those in its folders. Thousands of keys
            take several transactions, so programs may see a partly deleted folder.
            {!hasClaims &&
              " You can roll the folder back only if the history has room for these keys."}
          </p>
        )}
      </QueryResultView>
      {hasClaims && <LostClaimWarning />}
      {wasFull && (
        <p class="notice warning">The store is full: a large deletion cannot be undone.</p>
      )}
      <label>
        Type delete to confirm <input name="word" required />
      </label>
      {progress}
    </FormDialog>
  );
}
