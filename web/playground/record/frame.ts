// The recording of a run: one immutable frame for each visible event. Views draw frames and nothing
// else, so a step back costs as little as a step forward.

import type { EntryKind, Inspection, Message, Role } from "@raftkv/core/raft";
import type { RuleId } from "../rules.ts";

/** The cluster after an event. Frames share the parts that did not change. */
export interface Frame {
  /** Virtual time in milliseconds. */
  readonly atMs: number;
  readonly nodes: readonly NodeView[];
  readonly flights: readonly InFlightMessage[];
  /** The network links that are cut or slow, with one item per direction. */
  readonly links: readonly OneWayLinkFault[];
  readonly requests: readonly ClientRequest[];
  /** A sentence that describes the event behind this frame. */
  readonly cause: string;
  /** Explanations of the event's notable effects; empty for a routine event. */
  readonly notes: readonly Note[];
  /** The first invariant that the run has broken so far. */
  readonly violation: string | null;
  /**
   * Describes the first failure so far that a client or operator would notice, such as a lost
   * write. Always null in the replay of a simulator seed.
   */
  readonly harm: string | null;
  /** The simulator's hash of all events so far. */
  readonly digest: string;
}

/** The state of a node in one frame. For a node that is down, it is the state on its disk. */
export interface NodeView {
  readonly id: string;
  readonly role: Role | "down" | "outside";
  readonly term: number;
  readonly leaderId: string | null;
  readonly votedFor: string | null;
  readonly votes: readonly string[];
  readonly voters: readonly string[];
  /** The old voters of a joint configuration. */
  readonly votersOutgoing: readonly string[];
  /** Start and end of the election timeout in virtual time; null unless the node may campaign. */
  readonly timer: { readonly fromMs: number; readonly toMs: number } | null;
  /**
   * The last write of `x` that the node has on disk or knows to be committed, so it may be
   * uncommitted. Null before the first write, and in the replay of a simulator seed.
   */
  readonly copy: LastSavedRegisterValue | null;
  /** The last entries of the log. */
  readonly entries: readonly EntryView[];
  readonly baseIndex: number;
  readonly lastIndex: number;
  readonly durableIndex: number;
  readonly commitIndex: number;
  /** The highest `commitIndex` that the node has had in this run. A crash does not reset it. */
  readonly commitIndexMax: number;
  readonly appliedIndex: number;
  readonly snapshotIndex: number;
  readonly progress: Inspection["progress"];
  readonly disk: "idle" | "syncing" | DiskFault;
  readonly clockRate: number;
  readonly isPaused: boolean;
}

/** A node's copy of `x`: the last write that it has on disk, or knows to be committed. */
export interface LastSavedRegisterValue {
  readonly label: string;
  /** Whether the node has learnt that the write is committed, also before a restart. */
  readonly isCommitted: boolean;
}

/** An injected disk fault: `hung` finishes no write, and `full` has only its reserved space left. */
export type DiskFault = "hung" | "full";

/** A Raft log entry as the log panel displays it. */
export interface EntryView {
  readonly index: number;
  readonly term: number;
  readonly kind: EntryKind;
  readonly label: string;
}

/** A message in the network. */
export interface InFlightMessage {
  readonly id: number;
  readonly from: string;
  readonly to: string;
  readonly message: Message;
  readonly sentMs: number;
  readonly dueMs: number;
}

/** A fault of one direction of a link. */
export interface OneWayLinkFault {
  readonly from: string;
  readonly to: string;
  readonly kind: "cut" | "slow";
}

/** A write or read of the register `x`. */
export interface ClientRequest {
  readonly kind: "write" | "read" | "stale-read";
  readonly node: string;
  /** A write with the outcome `unknown` may still take effect. */
  readonly outcome: "waiting" | "ok" | "failed" | "unknown";
  /** The value written or read; 0 for a read that has not succeeded. */
  readonly value: number;
  /** Log index of the entry that wrote the value, once the outcome is `ok`. */
  readonly index: number;
  /** The nodes whose disks held a write when it was acknowledged. */
  readonly holders: readonly string[];
  /** The node's reason for a failure. */
  readonly reason?: string;
}

/** A sentence for the event list, optionally with the Raft rule that explains it. */
export interface Note {
  readonly kind: "action" | "protocol" | "client" | "violation";
  readonly text: string;
  readonly rule?: RuleId;
}

/** Returns the leader of the latest term. */
export function leaderOf({ nodes }: Pick<Frame, "nodes">): NodeView | undefined {
  return nodes.filter(({ role }) => role === "leader").sort((a, b) => b.term - a.term)[0];
}

export function nodeOf({ nodes }: Pick<Frame, "nodes">, id: string): NodeView | undefined {
  return nodes.find((node) => node.id === id);
}

/** Returns the state of one direction of a link. */
export function linkStateOf(
  { links }: Frame,
  [from, to]: readonly [string, string],
): OneWayLinkFault["kind"] | "open" {
  return links.find((link) => link.from === from && link.to === to)?.kind ?? "open";
}

/**
 * Returns the ids of the nodes whose disks hold an entry with this label, such as `x=2`. It sees
 * only the last entries of each log, which the frame keeps.
 */
export function nodeIdsWithEntryOnDisk({ nodes }: Pick<Frame, "nodes">, label: string): string[] {
  return nodes.filter(({ entries, durableIndex }) =>
    entries.some((entry) => entry.label === label && entry.index <= durableIndex)
  ).map(({ id }) => id);
}
