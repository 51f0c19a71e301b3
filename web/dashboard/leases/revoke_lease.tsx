// The button and the dialog that revoke a lease.

import type { JSX } from "preact";
import { isClaimKey } from "@raftkv/client/node-connection";
import { ensureDeleted, hasCode, readStale, send } from "../api/store.ts";
import { countWithNoun } from "../format.ts";
import { nameOfKey } from "../keys/names.ts";
import { isUnderAnyPrefix } from "../permissions.ts";
import { useSession } from "../session.ts";
import { FormDialog } from "../ui/dialog.tsx";
import { QueryResultView } from "../ui/loaded.tsx";
import { TruncatedList } from "../ui/truncated_list.tsx";
import { useQuery } from "../ui/use_query.ts";
import { LostClaimWarning } from "./lost_claim.tsx";

/** The callback with which a row asks the page for the dialog, which must outlive the row. */
export interface RevokeProps {
  readonly onRevoke: (id: string) => void;
}

/** Shows Revoke, if the user may write all keys of the lease. */
export function RevokeLeaseButton({ id, keys, onRevoke }: RevokeProps & {
  readonly id: string;
  readonly keys: readonly string[];
}): JSX.Element | null {
  const { write } = useSession().node.permissions;
  if (write.length === 0 || !keys.every((key) => isUnderAnyPrefix(write, key))) return null;
  return (
    <button type="button" aria-label={`Revoke lease ${id}`} onClick={() => onRevoke(id)}>
      Revoke
    </button>
  );
}

/** Lists the keys that end with a lease, and revokes it. */
export function RevokeLeaseDialog(
  { id: lease, onClose }: { readonly id: string; readonly onClose: () => void },
): JSX.Element {
  // The end of a lease without keys changes no revision.
  const { tick } = useSession();
  const query = useQuery(() => readStale("leaseTimeToLive", { lease }), {
    key: [lease],
    version: tick,
  });
  const revoke = (idempotencyKey: string) =>
    ensureDeleted(send("leaseRevoke", { lease, idempotencyKey }), "lease_not_found");
  const hasEnded = hasCode(query.error, "lease_not_found");
  return (
    <FormDialog
      title={`Revoke lease ${lease}?`}
      {...query.value && !hasEnded && { verb: "Revoke", change: revoke }}
      onClose={onClose}
    >
      <QueryResultView query={hasEnded ? { value: null } : query}>
        {(found) => {
          if (found === null) return <p role="status">This lease has ended.</p>;
          const { keys } = found;
          return (
            <>
              <p>
                This ends the lease and deletes <b>{countWithNoun(keys.length, "key")}</b>{" "}
                at once. Its owner can no longer renew it, and Changes cannot bring the keys back.
              </p>
              {keys.length > 0 && (
                <TruncatedList items={keys.map((key) => ({ key }))}>
                  {({ key }) => <code>{nameOfKey(key)}</code>}
                </TruncatedList>
              )}
              {keys.some((key) => isClaimKey(key, lease)) && <LostClaimWarning />}
            </>
          );
        }}
      </QueryResultView>
    </FormDialog>
  );
}
