// The view of a node that rules use: its role, its log and the durable part of it.

import { bytesEqual } from "@raftkv/core/bytes";
import type { Entry, HardState, LogIndex, NodeId, Role, Term } from "@raftkv/core/raft";
import type { ModelNode } from "./model_node.ts";

/** The part of a node's state that the rules read. */
export interface ExploredNodeView {
  readonly id: NodeId;
  readonly role: Role;
  /** The node's current term, which may not be durable yet. */
  readonly term: Term;
  /** The index of the last entry that the node knows to be committed. */
  readonly commitIndex: LogIndex;
  /** The node's log in memory, including entries that are not durable yet. */
  readonly log: readonly Entry[];
  /** The entries on the node's disk, which would survive a crash. */
  readonly durable: readonly Entry[];
  /** The term and vote on the node's disk, which would survive a crash. */
  readonly hardState: HardState;
  /** If the node is leader, its match index for each peer; otherwise empty. */
  readonly matches: ReadonlyMap<NodeId, LogIndex>;
}

interface RaftInternals {
  readonly log: { toJSON(): { readonly entries: readonly Entry[] } };
  readonly role: {
    readonly progress?: ReadonlyMap<NodeId, { readonly matchIndex: LogIndex }>;
  };
}

/** Returns the view of a node. */
export function viewOf({ disk, id, node }: ModelNode): ExploredNodeView {
  const { log, role } = node.toJSON() as unknown as RaftInternals;
  return {
    id,
    role: node.role,
    term: node.term,
    commitIndex: node.commitIndex,
    log: [...log.toJSON().entries],
    durable: disk.entries,
    hardState: disk.hardState,
    matches: new Map([...role.progress ?? []].map(([peer, { matchIndex }]) => [peer, matchIndex])),
  };
}

/** Whether two entries have the same index, term, kind and payload. */
export function isSameEntry(a: Entry, b: Entry): boolean {
  return a.index === b.index && a.term === b.term && a.kind === b.kind &&
    bytesEqual(a.payload, b.payload);
}
