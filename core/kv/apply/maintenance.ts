// Chooses the commands that the leader proposes by itself.

import type { LeaderTime, QuorumTime } from "../../replica/state_machine.ts";
import type { LeaderCommand } from "../commands/command.ts";
import type { KvState } from "../state.ts";
import { generateStoreId } from "../store_id.ts";
import { dueCompactionRevision, type RetentionPolicy } from "./compaction.ts";
import { changedQuotas } from "../memory/member_quotas.ts";

/**
 * Returns the most urgent maintenance command that the leader should propose now, or null. Under
 * load, compaction and `set_time` may both be due at every call, so they alternate. Applying any
 * command also frees compacted versions and expires leases.
 *
 * @param options `last`: the kind of the command that the leader has proposed before.
 */
export function dueMaintenanceCommand(
  state: KvState,
  { policy, time, last }: {
    readonly policy: RetentionPolicy;
    readonly time: LeaderTime;
    readonly last: LeaderCommand["kind"] | null;
  },
): LeaderCommand | null {
  const { stateVersion: version = 0, quorumTime = null } = time;
  if (version > state.version) return { kind: "set_version", version };
  if (state.storeId === null && time.random !== undefined) {
    return { kind: "set_store_id", id: generateStoreId(time.random) };
  }
  if (time.quotas !== undefined) {
    const quotas = changedQuotas(state.quotas, time.quotas);
    if (quotas !== null) return { kind: "set_quotas", quotas };
  }
  const compactRevision = dueCompactionRevision(state, { policy, time });
  const prefersTime = compactRevision === null || last === "maintain";
  if (prefersTime && quorumTime !== null && isSetTimeCommandDue(state, quorumTime, time)) {
    return { kind: "set_time", ...quorumTime };
  }
  if (compactRevision !== null) return { kind: "maintain", compactRevision };
  const isSwept = state.sweptRevision === state.compactRevision;
  return isSwept && !leasesNeedLogEntry(state, time)
    ? null
    : { kind: "maintain", compactRevision: 0 };
}

/**
 * Whether the leader should propose `set_time`: a key's deadline has passed, or the store relies on
 * its date, and that is unset or disagrees with the quorum's clocks.
 */
function isSetTimeCommandDue(
  { leases, clock, auth }: KvState,
  quorumTime: QuorumTime,
  now: LeaderTime,
): boolean {
  if (leases.firstPassed(quorumTime).length > 0) return true;
  // Revisions have the leader's timestamps as their dates, unless a quorum sets another date.
  const isLeaderWrong = Math.abs(now.timeMs - quorumTime.timeMs) > LEADER_SKEW_MS_MAX;
  const needsDate = isLeaderWrong || clock.isSet || auth.isUsed || leases.nextDeadlineMs < Infinity;
  return needsDate && !clock.agreesWith(quorumTime.timeMs, now);
}

/**
 * Whether there are leases without a deadline, and they need a log entry now: one has expired, this
 * term has no command yet, or the last command is `LEASE_CHECKPOINT_MS` old. Replicated time only
 * resumes with the first command of a term, and the time after the last command of a term is lost.
 */
function leasesNeedLogEntry({ leases, clock }: KvState, now: LeaderTime): boolean {
  const first = leases.first();
  return first !== undefined &&
    (!clock.knows(now.term) ||
      Math.min(first.expiresMs, clock.nowMs + LEASE_CHECKPOINT_MS) <= clock.at(now));
}

/**
 * How far the leader's clock may differ from the quorum's time before it counts as wrong. It
 * exceeds the age of the members' clock reports, from which that time is computed.
 */
const LEADER_SKEW_MS_MAX = 4_000;

/**
 * While there are leases without a deadline, the leader appends an entry at least this often, which
 * bounds the replicated time that is lost at a change of leader.
 */
const LEASE_CHECKPOINT_MS = 10_000;
