// The network between the nodes of a simulated cluster. It delays, reorders, drops, duplicates and
// corrupts messages at the rates in its options. Faults can cut, slow down or stall each direction
// between two nodes separately. The network carries encoded bytes, so runs exercise the codec too.

import type { Random } from "@raftkv/core";
import type { NodeId } from "@raftkv/core/raft";
import { encodeMessageFrame, parseFrame } from "@raftkv/transport/frame";
import { randomExponentialMs } from "../clock/chance.ts";
import type { EventQueue } from "../clock/event_queue.ts";
import type { Trace } from "../observe/trace.ts";

/** Behaviour of a network. Rates are probabilities, times are milliseconds. */
export interface NetworkOptions {
  /** The shortest time that a message takes to arrive. A replayed copy may take less. */
  readonly delayMsMin: number;
  /**
   * The longest time that a message takes to arrive, unless it gets an extra delay from `tailRate`
   * or from a fault on its path.
   */
  readonly delayMsMax: number;
  /** The probability that a message gets an extra delay, which models tail latency. */
  readonly tailRate: number;
  /** The mean of the extra delay that `tailRate` adds. The delay is distributed exponentially. */
  readonly tailMsMean: number;
  /** The probability that the network drops a message. */
  readonly dropRate: number;
  /** The probability that a message arrives twice. */
  readonly duplicateRate: number;
  /**
   * The probability that a message arrives with a flipped bit, which the frame's checksum must
   * detect.
   */
  readonly corruptRate: number;
  /**
   * The probability that the network replays a message: an extra copy arrives up to `replayMsMax`
   * later.
   */
  readonly replayRate: number;
  /** The longest time after which the replayed copy of a message arrives (see `replayRate`). */
  readonly replayMsMax: number;
}

/** A local network without faults: every message arrives once, within a millisecond. */
export const CALM_NETWORK: NetworkOptions = {
  delayMsMin: 0.1,
  delayMsMax: 1,
  tailRate: 0,
  tailMsMean: 0,
  dropRate: 0,
  duplicateRate: 0,
  corruptRate: 0,
  replayRate: 0,
  replayMsMax: 0,
};

/** One direction of the link between two nodes. */
export interface Path {
  /** The node that sends on this path. */
  readonly from: NodeId;
  /** The node that receives on this path. */
  readonly to: NodeId;
}

/** One copy of a message in the network. */
export interface Packet extends Path {
  /** The encoded message. */
  readonly bytes: Uint8Array;
  /** The virtual time of its arrival, in milliseconds. */
  readonly dueMs: number;
  /** Whether the packet has arrived. Set this to `lost` before the arrival to drop the packet. */
  state: "in_flight" | "arrived" | "lost";
}

/** Delivers bytes to a node. */
export type Deliver = (from: NodeId, to: NodeId, bytes: Uint8Array) => void;

/** The faults of one path. */
interface PathFaults {
  /** The number of overlapping cuts. Messages pass only while it is 0. */
  cuts: number;
  /** Extra delay of each message. */
  slowMs: number;
  /** The time until which messages are held back. They then arrive all at once. */
  cloggedUntilMs: number;
}

/** Carries messages between simulated nodes. */
export class Network {
  /** The delays and fault rates. A change applies to the messages that are sent after it. */
  options: NetworkOptions;
  /** Called for each packet when it enters the network. */
  onPacket: ((packet: Packet) => void) | null = null;
  readonly #queue: EventQueue;
  readonly #random: Random;
  readonly #deliver: Deliver;
  readonly #onMalformed: (path: Path) => void;
  readonly #trace: Trace;
  readonly #faults = new Map<NodeId, Map<NodeId, PathFaults>>();

  /** Creates a network on which no path is cut or delayed. */
  constructor(
    queue: EventQueue,
    parts: {
      readonly random: Random;
      readonly options: NetworkOptions;
      readonly deliver: Deliver;
      /** Called when a corrupt frame arrives. The real transport would close the connection. */
      readonly onMalformed: (path: Path) => void;
      readonly trace: Trace;
    },
  ) {
    this.#queue = queue;
    this.#random = parts.random;
    this.options = parts.options;
    this.#deliver = parts.deliver;
    this.#onMalformed = parts.onMalformed;
    this.#trace = parts.trace;
  }

  /**
   * Drops all messages from one node to another, in this direction only. Messages in flight are
   * dropped too if they arrive during the cut.
   */
  cut(from: NodeId, to: NodeId): void {
    this.#faultsOf(from, to).cuts++;
  }

  /** Cuts these paths. Returns a function that undoes this cut, and no other. */
  cutAll(paths: readonly Path[]): () => void {
    const faults = paths.map(({ from, to }) => this.#faultsOf(from, to));
    for (const each of faults) each.cuts++;
    let isCut = true;
    return () => {
      if (!isCut) return;
      isCut = false;
      for (const each of faults) each.cuts = Math.max(0, each.cuts - 1);
    };
  }

  /** Adds `byMs` milliseconds to the delay of each message on a path; 0 removes the extra delay. */
  slow({ from, to }: Path, byMs: number): void {
    this.#faultsOf(from, to).slowMs = byMs;
  }

  /**
   * Holds back the messages sent on a path in the next `forMs` milliseconds, then delivers them.
   */
  clog({ from, to }: Path, forMs: number): void {
    this.#faultsOf(from, to).cloggedUntilMs = this.#queue.nowMs + forMs;
  }

  /** Removes all cuts and delays from one path. */
  mend({ from, to }: Path): void {
    this.#faults.get(from)?.delete(to);
  }

  /** Removes all cuts and delays from every path. The options stay as they are. */
  heal(): void {
    this.#faults.clear();
  }

  /** Whether messages pass from one node to another. */
  isOpen(from: NodeId, to: NodeId): boolean {
    return (this.#faults.get(from)?.get(to)?.cuts ?? 0) === 0;
  }

  /** Returns the extra delay of a path in milliseconds. */
  slowMsOf({ from, to }: Path): number {
    return this.#faults.get(from)?.get(to)?.slowMs ?? 0;
  }

  /** Sends a message, which may be delayed, dropped, duplicated, corrupted or replayed later. */
  send(from: NodeId, to: NodeId, bytes: Uint8Array): void {
    const { dropRate, duplicateRate, replayRate, replayMsMax } = this.options;
    this.#trace.message({ from, to, bytes });
    const copies = this.#happens(duplicateRate) ? 2 : 1;
    for (let copy = 0; copy < copies; copy++) {
      if (this.#happens(dropRate)) continue;
      this.#deliverIn(this.#delayMs(from, to), { from, to, bytes });
    }
    if (this.#happens(replayRate)) {
      this.#deliverIn(this.#random() * replayMsMax, { from, to, bytes });
    }
  }

  #happens(rate: number): boolean {
    return rate > 0 && this.#random() < rate;
  }

  #delayMs(from: NodeId, to: NodeId): number {
    const { delayMsMin, delayMsMax, tailRate, tailMsMean } = this.options;
    let delayMs = delayMsMin + this.#random() * (delayMsMax - delayMsMin);
    if (this.#happens(tailRate)) delayMs += randomExponentialMs(this.#random, tailMsMean);
    const faults = this.#faults.get(from)?.get(to);
    if (faults === undefined) return delayMs;
    return Math.max(delayMs + faults.slowMs, faults.cloggedUntilMs - this.#queue.nowMs);
  }

  #deliverIn(
    delayMs: number,
    { from, to, bytes }: { from: NodeId; to: NodeId; bytes: Uint8Array },
  ): void {
    const isDamaged = this.#happens(this.options.corruptRate);
    const dueMs = this.#queue.nowMs + delayMs;
    const packet: Packet = { from, to, bytes, dueMs, state: "in_flight" };
    this.onPacket?.(packet);
    this.#queue.after(delayMs, () => {
      if (!this.isOpen(from, to)) packet.state = "lost";
      if (packet.state === "lost") return;
      packet.state = "arrived";
      if (isDamaged) this.#deliverCorrupted({ from, to, bytes });
      else this.#deliver(from, to, bytes);
    });
  }

  /**
   * Wraps a message in a transport frame, flips one bit, and parses the frame, whose checksum
   * should reject it. Intact messages skip the framing, which other tests cover.
   */
  #deliverCorrupted({ from, to, bytes }: { from: NodeId; to: NodeId; bytes: Uint8Array }): void {
    const frame = encodeMessageFrame(bytes);
    const bit = Math.floor(this.#random() * 8 * frame.length);
    frame[bit >> 3]! ^= 1 << (bit & 7);
    const parsed = parseFrame(frame);
    if (parsed.kind === "message") this.#deliver(from, to, parsed.message);
    else this.#onMalformed({ from, to });
  }

  #faultsOf(from: NodeId, to: NodeId): PathFaults {
    let paths = this.#faults.get(from);
    if (paths === undefined) this.#faults.set(from, paths = new Map());
    let faults = paths.get(to);
    if (faults === undefined) {
      paths.set(to, faults = { cuts: 0, slowMs: 0, cloggedUntilMs: 0 });
    }
    return faults;
  }
}
