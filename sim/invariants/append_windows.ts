// I37: The entries in flight to a follower are bounded. A leader sends no further append once the
// unacknowledged ones fill the window, in messages or in bytes. No append exceeds `appendBytesMax`,
// and every message fits in a frame.
//
// A violation:
// 1. A follower stops responding.
// 2. The leader's unacknowledged appends reach `inFlightMessagesMax`.
// 3. The leader sends the next append all the same.
//
// Exceptions:
// - An append with a single entry may exceed `appendBytesMax`, because an entry cannot be split.
// - The count starts again after a snapshot request, in a new term, and with an append that is
//   empty or does not continue the previous one. The leader then takes the earlier appends as lost.
//   An empty append at the commit index only announces that, and leaves the count as it is.

import { invariant, LIMITS } from "@raftkv/core";
import {
  type AppendRequest,
  entrySizeBytes,
  type Envelope,
  type FlowControlOptions,
  type LogIndex,
  type Message,
  type NodeId,
  type Term,
} from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { Rule } from "./rule.ts";

/** An unacknowledged append. */
interface InFlightAppend {
  readonly term: Term;
  readonly lastIndex: LogIndex;
  readonly bytes: number;
}

/** Checks the size of appends and the number in flight (I37). */
export class AppendWindowRule implements Rule {
  readonly #windows: FlowControlOptions;
  /** The consecutive appends that are not acknowledged, by sender and then by receiver. */
  readonly #inFlight = new Map<NodeId, Map<NodeId, readonly InFlightAppend[]>>();

  constructor(windows: FlowControlOptions) {
    this.#windows = windows;
  }

  onSent({ id }: ObservableNode, { to, message }: Envelope): void {
    if (message.type === "snapshot_request") this.#note(id, to, []);
    if (message.type === "append_request") this.#onAppend(id, to, message);
  }

  #onAppend(
    id: NodeId,
    to: NodeId,
    { entries, leaderCommit, previous, term }: AppendRequest,
  ): void {
    if (entries.length === 0 && previous.index === leaderCommit) return;
    const { appendBytesMax, inFlightBytesMax, inFlightMessagesMax } = this.#windows;
    const bytes = sum(entries.map(entrySizeBytes));
    invariant(
      bytes <= appendBytesMax || entries.length === 1,
      "I37 windows are bounded: an append has no more bytes than it may, or one entry",
      () => ({ id, to, bytes, entries: entries.length }),
    );
    const before = this.#inFlight.get(id)?.get(to) ?? [];
    // An append that goes back or is empty is a probe. The appends before it count as lost.
    const { lastIndex, term: lastTerm } = before.at(-1) ?? {};
    const isNext = entries.length > 0 && lastIndex === previous.index && lastTerm === term;
    const underWay = isNext ? before : [];
    invariant(
      underWay.length < inFlightMessagesMax &&
        sum(underWay.map((each) => each.bytes)) < inFlightBytesMax,
      "I37 windows are bounded: no more is on its way to a follower than the window takes",
      () => ({ id, to, underWay }),
    );
    const last = entries.at(-1);
    const sent = last === undefined ? null : { term, lastIndex: last.index, bytes };
    this.#note(id, to, sent === null ? [] : [...underWay, sent]);
  }

  onReceived({ id }: ObservableNode, from: NodeId, message: Message): void {
    const underWay = this.#inFlight.get(id)?.get(from);
    const hasUpTo = indexConfirmedReceived(message);
    if (hasUpTo === null || underWay === undefined) return;
    this.#note(id, from, underWay.filter(({ lastIndex }) => lastIndex > hasUpTo));
  }

  onCrashed(id: NodeId): void {
    this.#inFlight.delete(id);
  }

  onPosted({ id }: ObservableNode, to: NodeId, { length }: Uint8Array): void {
    invariant(
      length <= LIMITS.messageBytesMax,
      "I37 windows are bounded: a message fits in a frame",
      () => ({ id, to, length }),
    );
  }

  #note(id: NodeId, to: NodeId, underWay: readonly InFlightAppend[]): void {
    const windows = this.#inFlight.get(id) ?? new Map<NodeId, readonly InFlightAppend[]>();
    this.#inFlight.set(id, windows.set(to, underWay));
  }
}

/** Returns the index up to which a response shows that appends have arrived, accepted or not. */
function indexConfirmedReceived(message: Message): LogIndex | null {
  if (message.type === "append_accepted") return message.matchIndex;
  return message.type === "append_rejected" ? message.hint.index : null;
}

function sum(sizes: readonly number[]): number {
  return sizes.reduce((total, size) => total + size, 0);
}
