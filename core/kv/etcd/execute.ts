/**
 * Executes the commands of etcd's API.
 *
 * @module
 */

import { compact, sweep } from "../apply/compaction.ts";
import { applyLeaseCommand } from "../apply/lease_commands.ts";
import type { CommandResult, RefusalReason } from "../commands/result.ts";
import type { KvState } from "../state.ts";
import { STATE_VERSIONS } from "../state_version.ts";
import type { EtcdCommand } from "./commands.ts";
import { executeEtcdCompaction } from "./compaction.ts";
import { executeEtcdTxn } from "./execute_txn.ts";
import { ETCD_LIMITS } from "./limits.ts";

/** Executes a command. Before version 4 it is refused, as the releases that do not know it do. */
export function executeEtcdCommand(
  state: KvState,
  command: EtcdCommand,
): CommandResult | RefusalReason {
  if (state.version < STATE_VERSIONS.etcd) return "malformed";
  switch (command.kind) {
    case "etcd_txn":
      return executeEtcdTxn(state, command);
    case "etcd_lease_grant":
      return applyLeaseCommand(state, command);
    case "etcd_compact":
      return executeEtcdCompaction(state, command.revision);
    case "raise_revision":
      return raiseRevision(state, command.revision);
  }
}

/** Drops the whole history at once, since sweeping would visit each skipped revision. */
function raiseRevision(state: KvState, revision: number): CommandResult | RefusalReason {
  if (revision > state.revision) {
    const steps = state.changes.size + state.revision - state.sweptRevision;
    if (steps > ETCD_LIMITS.workMax) return "range_too_large";
    compact(state, state.revision);
    sweep(state, Infinity);
    state.revision = state.sweptRevision = revision;
    compact(state, revision);
  }
  return { kind: "compacted", compactRevision: state.compactRevision, revision: state.revision };
}
