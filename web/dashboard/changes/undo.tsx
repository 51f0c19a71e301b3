// The undo of changes: as one transaction, or as a rollback if they are too many.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { SKIP_REASONS } from "@raftkv/client/bulk";
import { isClaimKey } from "@raftkv/client/node-connection";
import type { DiffAnswer } from "@raftkv/core/api";
import { type Commit, commit, readEntry } from "../api/store.ts";
import { countWithNoun, formatInteger } from "../format.ts";
import { nameOfKey } from "../keys/names.ts";
import { isUnderAnyPrefix } from "../permissions.ts";
import { useSession } from "../session.ts";
import { FormDialog } from "../ui/dialog.tsx";
import { RollbackDialog } from "./rollback.tsx";

/** The Undo button of a diff. It is shown only if the user may write the changed keys. */
export function UndoDiffButton(
  { diff: { changes, count, revision }, from, onUndone }: {
    readonly diff: DiffAnswer;
    readonly from: number;
    /** Called after an atomic undo. A rollback reports its result in its own dialog. */
    readonly onUndone: () => void;
  },
): JSX.Element | null {
  const { node: { permissions }, route: { prefix = "" } } = useSession();
  const [isAsking, setAsking] = useState(false);
  const isAtomic = count === changes.length;
  const written = isAtomic ? changes.map(({ key }) => key) : [prefix];
  if (count === 0 || !written.every((key) => isUnderAnyPrefix(permissions.write, key))) return null;

  async function undo(idempotencyKey: string): Promise<Commit> {
    await Promise.all(
      changes.map(({ key, after }) => after === 0 || throwIfKeyHasLease(key, revision)),
    );
    const writes = await Promise.all(changes.map(async ({ key, before, after }) => (
      { key, expected: after, value: before === 0 ? null : await readEntry(key, from) }
    )));
    const claim = writes.find(({ key, value }) => isClaimKey(key, value?.lease));
    if (claim) {
      throw new Error(`Cannot undo the change of ${nameOfKey(claim.key)}: ${SKIP_REASONS.lock}`);
    }
    const done = await commit(writes, idempotencyKey);
    onUndone();
    return done;
  }

  return (
    <>
      <button type="button" onClick={() => setAsking(true)}>Undo</button>
      {isAsking && !isAtomic && (
        <RollbackDialog
          prefix={prefix}
          to={from}
          until={revision}
          onClose={() => setAsking(false)}
        />
      )}
      {isAsking && isAtomic && (
        <FormDialog
          title={`Undo the change of ${countWithNoun(count, "key")}?`}
          verb="Undo"
          change={undo}
          onClose={() => setAsking(false)}
        >
          <p>
            One transaction restores the listed keys as they were at revision{" "}
            {formatInteger(from)}. It writes nothing if one of them has changed again, has a lease
            now, or had one that has ended.
            {prefix && " Changes outside of the prefix stay."}
          </p>
        </FormDialog>
      )}
    </>
  );
}

/**
 * Throws if a key has a lease at `revision`. Attaching a lease later changes the key's `modRevision`,
 * so the undo transaction then fails its comparison.
 */
async function throwIfKeyHasLease(key: string, revision: number): Promise<void> {
  const entry = await readEntry(key, revision);
  if (entry === null || entry.lease === null) return;
  throw new Error(`Cannot undo the change of ${nameOfKey(key)}: ${SKIP_REASONS.leased}`);
}
