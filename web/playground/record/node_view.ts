// Copies the state of a simulated node into a frame.

import { decodeConfiguration } from "@raftkv/core/codec";
import { type Entry, isJoint, isVoter } from "@raftkv/core/raft";
import type { SimulatedNode } from "@raftkv/sim/cluster";
import type { DiskFault, EntryView, LastSavedRegisterValue, NodeView } from "./frame.ts";

/** Number of entries that a frame keeps of each log. */
export const LOG_ENTRIES_PER_FRAME_MAX = 24;

/** Functions that turn the commands of a state machine into short labels for display. */
export interface CommandLabelers {
  /** Returns a label of a few characters for a command, such as `x=2`. */
  readonly labelOf: (payload: Uint8Array) => string;
  /**
   * Returns the label of the last command that a running node has applied. Absent in the replay of a
   * simulator seed, whose state machine is not the register `x`.
   */
  readonly appliedOf?: (node: SimulatedNode<unknown>) => string | null;
}

/** The inputs of `viewOf` that cannot be read from the simulated node itself. */
interface ViewOptions {
  readonly before: NodeView | undefined;
  readonly nowMs: number;
  readonly diskFault: DiskFault | undefined;
  readonly labels: CommandLabelers;
}

/** Copies the current state of a simulated node into an immutable view. */
export function viewOf(node: SimulatedNode<unknown>, options: ViewOptions): NodeView {
  const { id, disk, replica, lastConfiguration: configuration } = node;
  const live = replica?.inspect(LOG_ENTRIES_PER_FRAME_MAX);
  const status = replica?.status();
  const role = roleOf(node);
  const entries = live?.entries ??
    disk.recover().entries.slice(-LOG_ENTRIES_PER_FRAME_MAX).filter((entry) =>
      entry.kind !== "lost"
    );
  const term = status?.term ?? disk.hardState.term;
  const { votedFor } = live ?? disk.hardState;
  const { lastIndex, snapshotIndex } = status ?? disk;
  const durableIndex = live?.durableIndex ?? lastIndex;
  const commitIndex = status?.commitIndex ?? snapshotIndex;
  const isSynced = durableIndex >= lastIndex && term === disk.hardState.term &&
    votedFor === disk.hardState.votedFor;
  const mayCampaign = live !== undefined && role !== "leader" && isVoter(configuration, id);
  const view: Omit<NodeView, "copy"> = {
    id,
    role,
    term,
    votedFor,
    leaderId: status?.leaderId ?? null,
    votes: live?.votes ?? [],
    voters: configuration.voters,
    votersOutgoing: configuration.votersOutgoing,
    timer: mayCampaign ? timerOf(node.clock.trueMsUntil(live.electionDeadlineMs), options) : null,
    entries: entryViewsOf(entries, options),
    baseIndex: (live ?? disk).baseIndex,
    lastIndex,
    durableIndex,
    commitIndex,
    commitIndexMax: Math.max(commitIndex, options.before?.commitIndexMax ?? 0),
    appliedIndex: status?.appliedIndex ?? snapshotIndex,
    snapshotIndex,
    progress: live?.progress ?? [],
    disk: options.diskFault ?? (isSynced ? "idle" : "syncing"),
    clockRate: node.clock.rate,
    isPaused: node.isPaused,
  };
  return { ...view, copy: lastSavedRegisterValueOf(node, view, options) };
}

function lastSavedRegisterValueOf(
  node: SimulatedNode<unknown>,
  { entries, durableIndex, commitIndex }: Omit<NodeView, "copy">,
  { before, labels: { appliedOf } }: ViewOptions,
): LastSavedRegisterValue | null {
  if (appliedOf === undefined) return null;
  const known = before?.copy?.isCommitted ? before.copy : null;
  const write = entries.findLast(({ kind, index }) =>
    kind === "command" && index <= Math.max(durableIndex, commitIndex)
  );
  if (write !== undefined) {
    const { label, index } = write;
    return { label, isCommitted: index <= commitIndex || label === known?.label };
  }
  // The write is in a snapshot, or before the entries that a frame keeps.
  const label = node.isUp ? appliedOf(node) : null;
  return label === null ? known : { label, isCommitted: true };
}

function roleOf({ id, replica }: SimulatedNode<unknown>): NodeView["role"] {
  if (replica === null) return "down";
  const { role } = replica.status();
  const isMember = replica.members.some((member) => member.id === id);
  return isMember || role === "leader" ? role : "outside";
}

function timerOf(leftMs: number, { before, nowMs }: ViewOptions): NodeView["timer"] {
  const toMs = nowMs + leftMs;
  const timer = before?.timer;
  // Keep the previous timer if the deadline differs only by a rounding error: it was not reset.
  return timer && Math.abs(timer.toMs - toMs) < 1e-6 ? timer : { fromMs: nowMs, toMs };
}

function entryViewsOf(entries: readonly Entry[], options: ViewOptions): readonly EntryView[] {
  const before = options.before?.entries ?? [];
  const isSame = before.length === entries.length &&
    entries.every(({ index, term }, at) =>
      before[at]!.index === index && before[at]!.term === term
    );
  if (isSame) return before;
  return entries.map((entry) => {
    const { index, term, kind } = entry;
    return { index, term, kind, label: labelOf(entry, options) };
  });
}

function labelOf({ kind, payload }: Entry, options: ViewOptions): string {
  if (kind === "command") return options.labels.labelOf(payload);
  if (kind === "noop") return "no-op";
  return isJoint(decodeConfiguration(payload)) ? "joint" : "conf";
}
