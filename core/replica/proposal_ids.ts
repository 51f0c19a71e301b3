// Gives entries the ids of their proposals, and keeps those from older releases, which cannot read them.
//
// A link carries ids if its peer reads them. The disk gets them from cluster version 5 on.
// Leaving an id out is always safe: a node that applies an entry without one draws no conclusion about
// what it forwarded in that term.

import type { Entry, ProposalId, StoredEntry } from "../raft/entry.ts";
import type { NodeId } from "../raft/ids.ts";
import type { Envelope } from "../raft/message.ts";
import type { PersistBatch } from "../raft/persist.ts";
import { recoveredEntries } from "../raft/log/recovered_entries.ts";
import { appliedVersionOf, VERSIONS } from "../versions.ts";
import type { ReplicaOptions } from "./options.ts";
import type { Origin } from "./origin.ts";

/** The id of all that a leader takes itself. It knows those entries by their index and term. */
const NOT_FORWARDED: ProposalId = { sender: 0, requestId: 0 };

/** The ids in the entries of one replica. */
export class ProposalIds {
  readonly #machine: object;
  readonly #isReadBy: ((peer: NodeId) => boolean) | undefined;
  #mayStore: boolean;

  /** Starts with the log that storage recovered. */
  constructor({ machine, recovered, readsProposalIds }: ReplicaOptions<unknown>) {
    this.#machine = machine;
    this.#isReadBy = readsProposalIds;
    // The version has begun, although this run has not applied its first entry yet.
    this.#mayStore = hasAnyId(recoveredEntries(recovered));
  }

  /** Returns the id for the entry of a request, or undefined if the host carries no ids. */
  idOf(origin: Origin): ProposalId | undefined {
    if (this.#isReadBy === undefined) return undefined;
    if (origin.kind !== "peer") return NOT_FORWARDED;
    return { sender: origin.sender, requestId: origin.requestId };
  }

  /** Returns a batch in the form that the disk may get. */
  forDisk(batch: PersistBatch | null): PersistBatch | null {
    this.#mayStore ||= appliedVersionOf(this.#machine) >= VERSIONS.proposalIds.state;
    if (batch === null || this.#mayStore) return batch;
    const { entries, repairs } = batch;
    return { ...batch, entries: entries.map(withoutId), repairs: repairs.map(withoutId) };
  }

  /** Returns a message in the form that its link may carry now. */
  readonly forLink = (envelope: Envelope): Envelope => {
    const { to, message } = envelope;
    if (message.type !== "append_request" && message.type !== "entries_response") return envelope;
    if (this.#isReadBy?.(to) === true || !message.entries.some(hasId)) return envelope;
    return { to, message: { ...message, entries: message.entries.map(withoutId) } };
  };
}

function hasId({ proposal }: Entry): boolean {
  return proposal !== undefined;
}

function withoutId(entry: Entry): Entry {
  if (!hasId(entry)) return entry;
  const { index, term, kind, timeMs, payload } = entry;
  return { index, term, kind, timeMs, payload };
}

function hasAnyId(entries: Iterable<StoredEntry>): boolean {
  for (const entry of entries) if ("proposal" in entry) return true;
  return false;
}
