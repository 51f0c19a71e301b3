// Grants, renews, revokes and expires leases.

import type { QuorumTime } from "../../replica/state_machine.ts";
import type { LeaseCommand } from "../commands/command.ts";
import type { EtcdLeaseGrantCommand } from "../etcd/commands.ts";
import { logChangeAndArchiveVersion } from "./compaction.ts";
import type { Lease } from "../leases/lease.ts";
import type { LeaseAnswer, RefusalReason } from "../commands/result.ts";
import type { KvState } from "../state.ts";

/**
 * Once this many keys and leases have expired, the remaining leases wait for a later entry. That many
 * take a few milliseconds. One lease always ends with all its keys.
 */
const EXPIRIES_PER_ENTRY_MAX = 1_024;

/** Executes a lease command. */
export function applyLeaseCommand(
  state: KvState,
  command: LeaseCommand | EtcdLeaseGrantCommand,
): LeaseAnswer | RefusalReason {
  const { leases, clock } = state;
  if (command.kind === "lease_grant" || command.kind === "etcd_lease_grant") {
    if (leases.get(command.lease) !== undefined) return "lease_exists";
    const lease = command.lease === 0 ? allocateLeaseId(state) : command.lease;
    const { ttlMs } = command;
    const alias = "alias" in command ? { alias: command.alias } : {};
    leases.set({ id: lease, ttlMs, expiresMs: clock.nowMs + ttlMs, isImplicit: false, ...alias });
    return { kind: "lease_granted", lease, ttlMs, revision: state.revision };
  }
  const lease = leases.get(command.lease);
  if (lease === undefined) return "lease_not_found";
  if (command.kind === "lease_revoke") {
    const deleted = deleteLeasesAndTheirKeys(state, [lease]);
    return { kind: "lease_revoked", lease: lease.id, deleted, revision: state.revision };
  }
  // A renewed lease expires after its time to live, even if it had a fixed deadline before.
  const { id, ttlMs, isImplicit, alias } = lease;
  const renewed = { id, ttlMs, expiresMs: clock.nowMs + ttlMs, isImplicit };
  leases.set(alias === undefined ? renewed : { ...renewed, alias });
  return { kind: "lease_renewed", lease: id, ttlMs, revision: state.revision };
}

/**
 * Expires leases without a deadline, the earliest first. Each one that has keys gets its own
 * revision. This happens before the command of an entry, so that no command sees an expired value. If
 * very many are due, later entries expire the rest.
 */
export function expireLeasesWithoutDeadline(state: KvState): void {
  const { leases, clock } = state;
  for (let steps = 0; steps < EXPIRIES_PER_ENTRY_MAX;) {
    if (leases.nextExpiryMs > clock.nowMs) return;
    steps += 1 + deleteLeasesAndTheirKeys(state, [leases.first()!]);
  }
}

/**
 * Deletes the keys whose deadline has passed, the earliest first. Keys that were written at the
 * same revision with the same deadline are deleted together, at one revision. If very many are due,
 * the leader proposes the command again.
 */
export function deleteKeysPastDeadline(state: KvState, time: QuorumTime): void {
  for (let steps = 0; steps < EXPIRIES_PER_ENTRY_MAX;) {
    const passed = state.leases.firstPassed(time);
    if (passed.length === 0) return;
    steps += passed.length + deleteLeasesAndTheirKeys(state, passed);
  }
}

/** Returns an unused lease id. */
export function allocateLeaseId(state: KvState): number {
  do state.leaseLast++; while (state.leases.get(state.leaseLast) !== undefined);
  return state.leaseLast;
}

/**
 * Deletes leases and their keys, and returns the number of keys. The revision advances only if
 * there were any keys.
 */
function deleteLeasesAndTheirKeys(state: KvState, ended: readonly Lease[]): number {
  const { records, leases } = state;
  const keys = ended.flatMap((lease) => leases.end(lease));
  if (keys.length > 0) state.revision++;
  const found = keys.map((key) => records.get(key)!);
  for (const record of found) logChangeAndArchiveVersion(state, record.key, record);
  records.deleteAll(found);
  return keys.length;
}
