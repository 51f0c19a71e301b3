// Adds proposal ids to log entries, and strips them for older releases, which cannot decode them.
//
// Ids are sent to a peer only if it supports them, and written to disk only from cluster version 5
// on. Omitting an id is always safe: a node that applies an entry without one draws no conclusion
// about the requests that it forwarded in that term.

import type { Entry, ProposalId, StoredEntry } from "../../raft/entry.ts";
import type { NodeId } from "../../raft/ids.ts";
import type { Envelope } from "../../raft/message.ts";
import type { PersistBatch } from "../../raft/persist.ts";
import { iterateRecoveredEntries } from "../../raft/log/recovered_entries.ts";
import { appliedVersionOf, VERSIONS } from "../../versions.ts";
import type { ReplicaOptions } from "../options.ts";
import type { Origin } from "./origin.ts";

/**
 * The proposal id of every request that was not forwarded. The leader recognizes those entries by
 * their index and term.
 */
const LOCAL_PROPOSAL_ID: ProposalId = { sender: 0, requestId: 0 };

/**
 * Assigns proposal ids to entries, and strips them where the disk format or a peer does not support
 * them.
 */
export class ProposalIdAssignerAndStripper {
  readonly #machine: object;
  readonly #isReadBy: ((peer: NodeId) => boolean) | undefined;
  #mayStore: boolean;

  constructor({ machine, recovered, readsProposalIds }: ReplicaOptions<unknown>) {
    this.#machine = machine;
    this.#isReadBy = readsProposalIds;
    // An id in the recovered log shows that cluster version 5 is active, even if this run has not
    // yet applied the entry that activated it.
    this.#mayStore = anyEntryHasProposalId(iterateRecoveredEntries(recovered));
  }

  /**
   * Returns the id for the entry of a request, or undefined if this replica was configured without
   * proposal ids.
   */
  idOf(origin: Origin): ProposalId | undefined {
    if (this.#isReadBy === undefined) return undefined;
    if (origin.kind !== "peer") return LOCAL_PROPOSAL_ID;
    return { sender: origin.sender, requestId: origin.requestId };
  }

  /**
   * Returns the batch to write, with proposal ids stripped unless the cluster version allows them
   * on disk.
   */
  forDisk(batch: PersistBatch | null): PersistBatch | null {
    this.#mayStore ||= appliedVersionOf(this.#machine) >= VERSIONS.proposalIds.state;
    if (batch === null || this.#mayStore) return batch;
    const { entries, repairs } = batch;
    return {
      ...batch,
      entries: entries.map(withoutProposalId),
      repairs: repairs.map(withoutProposalId),
    };
  }

  /**
   * Returns the message to send, with proposal ids stripped unless the receiving peer supports
   * them.
   */
  readonly forLink = (envelope: Envelope): Envelope => {
    const { to, message } = envelope;
    if (message.type !== "append_request" && message.type !== "entries_response") return envelope;
    if (this.#isReadBy?.(to) === true || !message.entries.some(hasProposalId)) return envelope;
    return { to, message: { ...message, entries: message.entries.map(withoutProposalId) } };
  };
}

function hasProposalId({ proposal }: Entry): boolean {
  return proposal !== undefined;
}

function withoutProposalId(entry: Entry): Entry {
  if (!hasProposalId(entry)) return entry;
  const { index, term, kind, timeMs, payload } = entry;
  return { index, term, kind, timeMs, payload };
}

function anyEntryHasProposalId(entries: Iterable<StoredEntry>): boolean {
  for (const entry of entries) if ("proposal" in entry) return true;
  return false;
}
