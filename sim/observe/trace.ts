// Records the events of a simulation: each message that a node sends, and notes such as "n1
// starts". The trace offers them in three forms:
//
// - A digest of all events. Two runs of the same seed must give the same digest.
// - The last 200 events, which the report of a failed run shows.
// - A line of text for every event, if the caller sets `onLine`.

import { decodeMessage } from "@raftkv/core/codec";
import type { NodeId } from "@raftkv/core/raft";
import type { EventQueue } from "../clock/event_queue.ts";
import { describeMessage } from "./describe_message.ts";

/** The number of most recent events that the trace keeps. */
const KEPT_EVENTS = 200;

/** A message as it leaves a node. */
export interface TracedMessage {
  /** The node that sends the message. */
  readonly from: NodeId;
  /** The node to which the message is addressed. */
  readonly to: NodeId;
  /** The encoded message. */
  readonly bytes: Uint8Array;
}

interface Event {
  readonly atMs: number;
  readonly what: TracedMessage | string;
}

/** Hashes every message and note with its time (FNV-1a), and keeps the most recent ones. */
export class Trace {
  readonly #queue: EventQueue;
  #hash = 0x811c9dc5;
  #count = 0;
  readonly #last: Event[] = [];
  readonly #time = new Float64Array(1);
  readonly #timeWords = new Uint32Array(this.#time.buffer);
  /** If set, this is called with a line of text for each event that the trace records. */
  onLine: ((line: string) => void) | null = null;
  /** If set, this is called with the text of each note, which is any event other than a message. */
  onNote: ((what: string) => void) | null = null;

  /** Creates an empty trace, which takes the times of events from `queue`. */
  constructor(queue: EventQueue) {
    this.#queue = queue;
  }

  /** The number of events so far and their hash, as text. */
  get digest(): string {
    return `${this.#count}-${this.#hash.toString(16).padStart(8, "0")}`;
  }

  /** The number of events, both messages and notes, that the trace has recorded. */
  get count(): number {
    return this.#count;
  }

  /** The last events, oldest first, a line each. */
  get lastLines(): string[] {
    const start = this.#count % KEPT_EVENTS;
    const events = [...this.#last.slice(start), ...this.#last.slice(0, start)];
    return events.map(formatEventLine);
  }

  /** Records a note, which is any event other than a message. */
  note(what: string): void {
    for (let at = 0; at < what.length; at++) this.#mix(what.charCodeAt(at));
    this.#keep(what);
    this.onNote?.(what);
  }

  /** Records that a node sends a message. */
  message(message: TracedMessage): void {
    const { from, to, bytes } = message;
    for (let at = 0; at < from.length; at++) this.#mix(from.charCodeAt(at));
    for (let at = 0; at < to.length; at++) this.#mix(to.charCodeAt(at));
    this.#mixAll(bytes);
    this.#keep(message);
  }

  #keep(what: Event["what"]): void {
    const event = { atMs: this.#queue.nowMs, what };
    this.#time[0] = event.atMs;
    this.#mix(this.#timeWords[0]!);
    this.#mix(this.#timeWords[1]!);
    this.#last[this.#count % KEPT_EVENTS] = event;
    this.#count++;
    this.onLine?.(formatEventLine(event));
  }

  /** Hashes four bytes at a time for speed, since every byte that is sent passes through here. */
  #mixAll(bytes: Uint8Array): void {
    const { length } = bytes;
    let hash = this.#hash;
    let at = 0;
    for (; at + 4 <= length; at += 4) {
      const word = bytes[at]! | bytes[at + 1]! << 8 | bytes[at + 2]! << 16 | bytes[at + 3]! << 24;
      hash = Math.imul(hash ^ word, 0x01000193);
      hash = hash << 13 | hash >>> 19;
    }
    this.#hash = hash >>> 0;
    for (; at < length; at++) this.#mix(bytes[at]!);
  }

  #mix(value: number): void {
    this.#hash = Math.imul(this.#hash ^ value, 0x01000193) >>> 0;
  }
}

function formatEventLine({ atMs, what }: Event): string {
  const time = (atMs / 1_000).toFixed(6).padStart(12);
  if (typeof what === "string") return `${time}  ${what}`;
  const { from, to, bytes } = what;
  const message = decodeMessage(bytes);
  const text = message.type === "malformed" ? message.reason : describeMessage(message);
  return `${time}  ${from} > ${to}  ${text}`;
}
