// Exchanges messages with one database of a cluster.

import { KvError, type KvErrorCode, type Timers } from "@raftkv/client";
import { type KvConnectClient, onAbort, type QueueingOptions } from "@raftkv/client/kv-connect";
import {
  ATOMIC_WRITE,
  ATOMIC_WRITE_OUTPUT,
  type AtomicWrite,
  type AtomicWriteOutput,
  type KvEntry,
  type Mutation,
  type ReadRange,
  type ReadRangeOutput,
  SNAPSHOT_READ,
  SNAPSHOT_READ_OUTPUT,
  type SnapshotRead,
  type SnapshotReadOutput,
  WATCH,
  type Watch,
  WATCH_OUTPUT,
  type WatchOutput,
} from "@raftkv/core/kv-connect";
import { type Bounds, writtenRangeOf } from "./key_range.ts";
import { PendingRanges } from "./pending_ranges.ts";
import { checkLimit } from "./refusal.ts";

/** Failures whose cause is the request itself. `Deno.Kv` reports these as a `TypeError`. */
const INVALID_REQUEST_CODES: ReadonlySet<KvErrorCode> = new Set([
  "invalid_argument",
  "invalid_body",
  "invalid_key",
  "not_an_integer",
  "out_of_range",
  "range_too_large",
  "body_too_large",
  "value_too_large",
]);

/** A database handle's reference to a client, which other handles may share. */
export interface ClientReference {
  readonly client: KvConnectClient;
  /** Identifies the handle to a shared client, which gives each caller its own request queue. */
  readonly caller?: object;
  /** Releases the handle's reference to the client. It is called once. */
  readonly release: () => Promise<void>;
}

/** A write that is complete only once a `Blob` in one of its values has been read. */
export interface UnfinishedWrite {
  /** Its mutations without their values. */
  readonly mutations: readonly Mutation[];
  readonly whole: Promise<AtomicWrite>;
}

/** The response to a read with the revision that it has seen, and the date of a majority if that is known. */
type TimedOutput = SnapshotReadOutput & { readonly asOf: string };

/** The part of a connection that a queue's listener uses. */
export type ListenerConnection = Pick<
  Connection,
  "timers" | "random" | "dateMs" | "waitReason" | "read" | "readWithTime" | "write" | "watch"
>;

/**
 * Sends the reads, writes and watches of one database handle, and encodes and decodes their messages.
 * A read sees the writes to its keys that began before it.
 */
export class Connection {
  readonly timers: Timers;
  /** Returns random numbers in [0, 1). */
  readonly random: () => number;
  /** Returns milliseconds since 1970. */
  readonly dateMs: () => number;
  /** Returns the reason why requests are being retried. */
  readonly waitReason: () => Error | undefined;
  readonly #client: KvConnectClient;
  readonly #caller: object | undefined;
  readonly #name: string;
  readonly #release: () => Promise<void>;
  readonly #closed = new AbortController();
  readonly #writes = new PendingRanges();
  readonly #startingWatches = new PendingRanges();
  #released: Promise<void> | undefined;

  constructor({ client, caller, release }: ClientReference, name: string) {
    this.timers = client.timers;
    this.random = client.random;
    this.dateMs = () => client.timers.dateMs?.() ?? Date.now();
    this.waitReason = () => client.obstacle;
    this.#client = client;
    this.#caller = caller;
    this.#name = name;
    this.#release = release;
  }

  /** A number that changes when the client moves to another store. */
  get storeGeneration(): number {
    return this.#client.storeGeneration;
  }

  /** Reads ranges at one revision. */
  read(ranges: readonly ReadRange[]): Promise<readonly ReadRangeOutput[]> {
    return this.#read({ ranges }, this.#queueingOfRead(ranges)).then(rangesOf);
  }

  /** Reads ranges, at an earlier versionstamp if one is given. */
  readWithTime(
    ranges: readonly ReadRange[],
    at: Pick<SnapshotRead, "asOf"> = {},
  ): Promise<TimedOutput> {
    const request = { ranges, ...at, withTime: true };
    return this.#read(request, this.#queueingOfRead(ranges)) as Promise<TimedOutput>;
  }

  /** Returns the versionstamp at which a watch of a range begins. Later writes to the range wait for it. */
  startOfWatch(range: Bounds): Promise<string> {
    const output = this.readWithTime([{ ...range, limit: 1, keysOnly: true }]);
    this.#startingWatches.add([range], output);
    return output.then(({ asOf }) => asOf);
  }

  /** Applies a write at most once. */
  write(write: AtomicWrite | UnfinishedWrite): Promise<AtomicWriteOutput> {
    const { mutations = [] } = write;
    const ranges = mutations.map(writtenRangeOf);
    const whole = this.#startingWatches.endOfCallsIn(ranges)?.then(() =>
      "whole" in write ? write.whole : write
    );
    const output = this.#write(whole === undefined ? write : { whole, mutations }, {
      caller: this.#caller,
    });
    this.#writes.add(ranges, output);
    return output;
  }

  /**
   * Returns the connection of a queue's listener. Its calls wait for none of the program's, since a
   * claim would expire behind an import.
   */
  forListener(): ListenerConnection {
    const { timers, random, dateMs, waitReason } = this;
    return {
      timers,
      random,
      dateMs,
      waitReason,
      read: (ranges) => this.#read({ ranges }, { skipsQueue: true }).then(rangesOf),
      readWithTime: (ranges) =>
        this.#read({ ranges, withTime: true }, { skipsQueue: true }) as Promise<TimedOutput>,
      write: (write) => this.#write(write, { skipsQueue: true }),
      watch: (keys, signal) => this.#watchKeys(keys, signal),
    };
  }

  /**
   * Watches keys, and yields their entries at the start and after changes, with undefined for a key
   * that does not exist. The first entries reflect the earlier writes, as those of a read do.
   */
  async *watch(
    keys: readonly string[],
    signal: AbortSignal,
  ): AsyncGenerator<(KvEntry | undefined)[]> {
    await this.#writes.endOfCallsIn(keys.map((key) => ({ start: key, end: `${key}\0` })));
    yield* this.#watchKeys(keys, signal);
  }

  async *#watchKeys(
    keys: readonly string[],
    signal: AbortSignal,
  ): AsyncGenerator<(KvEntry | undefined)[]> {
    const request = { keys: keys.map((key) => ({ key })) };
    for await (const output of this.#watch(() => request, { signal, keepsAll: false })) {
      yield (output.keys ?? []).map(({ entryIfChanged }) => entryIfChanged);
    }
  }

  /** Yields every message of a watch of the keys below a prefix, which begins after a versionstamp. */
  async *watchPrefix(
    { prefix, after }: { readonly prefix: string; readonly after: string },
    signal: AbortSignal,
  ): AsyncGenerator<WatchOutput> {
    for await (const output of this.#watch(() => ({ prefix, after }), { signal, keepsAll: true })) {
      after = output.through ?? after;
      yield output;
    }
  }

  /** Ends the handle's watches, refuses further requests, and releases the client. */
  close(): Promise<void> {
    this.#closed.abort(new DOMException("The client is closed", "AbortError"));
    return this.#released ??= this.#release();
  }

  #queueingOfRead(ranges: readonly ReadRange[]): Parameters<KvConnectClient["read"]>[2] {
    return { caller: this.#caller, after: this.#writes.endOfCallsIn(ranges) };
  }

  async *#watch(
    requestOf: () => Watch,
    { signal, keepsAll }: { readonly signal: AbortSignal; readonly keepsAll: boolean },
  ): AsyncGenerator<WatchOutput> {
    const signals = [signal, this.#closed.signal];
    if (signals.some(({ aborted }) => aborted)) return;
    const ended = new AbortController();
    const unlisten = signals.map((each) => onAbort(each, () => ended.abort()));
    const messageOf = () => WATCH.encode(requestOf());
    try {
      for await (
        const frame of this.#client.watch(this.#name, messageOf, { signal: ended.signal, keepsAll })
      ) {
        // One revision may change any number of keys.
        if (frame.length > 0) yield WATCH_OUTPUT.decode(frame, Infinity);
      }
    } finally {
      for (const each of unlisten) each();
    }
  }

  async #read(
    request: SnapshotRead,
    options: Parameters<KvConnectClient["read"]>[2],
  ): Promise<SnapshotReadOutput> {
    for (const { start = "", end = "" } of checkLimit(request.ranges ?? [], "ranges")) {
      for (const bound of [start, end]) checkLimit(bound, "readKeyBytes");
    }
    this.#closed.signal.throwIfAborted();
    const response = this.#client.read(this.#name, SNAPSHOT_READ.encode(request), options);
    return SNAPSHOT_READ_OUTPUT.decode(await invalidRequestAsTypeError(response));
  }

  async #write(
    write: AtomicWrite | UnfinishedWrite,
    options: QueueingOptions,
  ): Promise<AtomicWriteOutput> {
    this.#closed.signal.throwIfAborted();
    const encode = (whole: AtomicWrite) => ATOMIC_WRITE.encode(whole);
    const message = "whole" in write ? write.whole.then(encode) : encode(write);
    const response = this.#client.write(this.#name, message, options);
    return ATOMIC_WRITE_OUTPUT.decode(await invalidRequestAsTypeError(response));
  }
}

function rangesOf({ ranges = [] }: SnapshotReadOutput): readonly ReadRangeOutput[] {
  return ranges;
}

async function invalidRequestAsTypeError(response: Promise<Uint8Array>): Promise<Uint8Array> {
  try {
    return await response;
  } catch (cause) {
    if (!(cause instanceof KvError && INVALID_REQUEST_CODES.has(cause.code))) throw cause;
    throw new TypeError(cause.message.replace(/\.$/, ""), { cause });
  }
}

/** Whether a request failed because its range has too many keys or bytes. */
export function isRangeTooLarge(error: unknown): boolean {
  return error instanceof TypeError && error.cause instanceof KvError &&
    error.cause.code === "range_too_large";
}
