// Exchanges messages with one database of a cluster.

import { types } from "node:util";
import { KvError, type KvErrorCode, type Timers } from "@raftkv/client";
import type { KvConnectClient, KvWatchOptions } from "@raftkv/client/kv-connect";
import {
  ATOMIC_WRITE_OUTPUT,
  type AtomicWrite,
  type AtomicWriteOutput,
  type Check,
  type KvEntry,
  type Mutation,
  type ReadRange,
  type ReadRangeOutput,
  SNAPSHOT_READ_OUTPUT,
  type SnapshotRead,
  type SnapshotReadOutput,
  WATCH,
  type Watch,
  WATCH_OUTPUT,
} from "@raftkv/core/kv-connect";
import { ClusterClock } from "./cluster_clock.ts";
import { type Bounds, writtenRangeOf } from "./key_range.ts";
import { ReadMessage, touchesOf, WriteMessage } from "./messages.ts";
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
  /** Identifies the handle to a shared client, whose callers take turns. */
  readonly caller?: object;
  /** Releases the handle's reference to the client. It is called once. */
  readonly release: () => Promise<void>;
}

/** A write that is complete only once the date is known, a `Blob` has been read, or after reads. */
interface UnfinishedWrite {
  readonly checks: readonly Check[];
  /** Its mutations, whose times may be wrong and whose values may be missing. */
  readonly mutations: readonly Mutation[];
  /** The keys of queues on which it must keep its order with other such writes. */
  readonly guardedKeys?: readonly string[];
  /** Returns the whole write. Its reads wait for no other call of the handle. */
  readonly complete: (read: Connection["read"]) => Promise<AtomicWrite>;
  /** Whether an output shows that those reads are outdated, so that the write must begin again. */
  readonly mustRepeat?: (output: AtomicWriteOutput) => boolean;
}

/** How a write waits. `after` is the start of the watches that must see it. */
type WriteOptions = Parameters<KvConnectClient["write"]>[2] & {
  readonly after?: Promise<unknown> | undefined;
};

/** The response to a read with the revision that it has seen, and the date of a majority if that is known. */
type TimedOutput = SnapshotReadOutput & { readonly asOf: string };

/** The part of a connection that a queue's listener uses. */
export type ListenerConnection = Pick<
  Connection,
  "timers" | "random" | "clock" | "waitReason" | "read" | "readWithTime" | "write" | "watch"
>;

/** The handles of one client share its clock, so that a short-lived one need not ask for the date. */
const clocks = new WeakMap<KvConnectClient, ClusterClock>();

/**
 * Sends the reads, writes and watches of one database handle, and encodes and decodes their messages.
 * A read sees the writes to its keys that began before it.
 */
export class Connection {
  readonly timers: Timers;
  /** Returns random numbers in [0, 1). */
  readonly random: () => number;
  readonly clock: ClusterClock;
  /** Returns the reason why requests are being retried. */
  readonly waitReason: () => Error | undefined;
  readonly #client: KvConnectClient;
  readonly #caller: object | undefined;
  readonly #name: string;
  readonly #release: () => Promise<void>;
  readonly #closed = new AbortController();
  readonly #writes: PendingRanges;
  readonly #startingWatches: PendingRanges;
  #released: Promise<void> | undefined;

  constructor({ client, caller, release }: ClientReference, name: string) {
    this.timers = client.timers;
    this.random = client.random;
    this.clock = clocks.getOrInsertComputed(client, () => {
      // A read without ranges needs no permission.
      const ask = () => client.read(name, new ReadMessage({}), { isUrgent: true });
      return new ClusterClock(client.timers, async () => decodeRead(await ask()).dateMs);
    });
    this.waitReason = () => client.obstacle;
    this.#client = client;
    this.#caller = caller;
    this.#name = name;
    this.#release = release;
    this.#writes = new PendingRanges(client.timers);
    this.#startingWatches = new PendingRanges(client.timers);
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
    const ranges = (write.mutations ?? []).map(writtenRangeOf);
    const after = this.#startingWatches.endOfCallsIn(ranges);
    const touches = () => touchesOf(write);
    const output = this.#write(write, { caller: this.#caller, touches, after });
    this.#writes.add(ranges, output);
    return output;
  }

  /**
   * Returns the connection of a queue's listener. Its calls wait for none of the program's, since a
   * claim would expire behind an import.
   */
  forListener(): ListenerConnection {
    const { timers, random, clock, waitReason } = this;
    const readWithTime = (ranges: readonly ReadRange[]) =>
      this.#read({ ranges, withTime: true }, { isUrgent: true }) as Promise<TimedOutput>;
    return {
      timers,
      random,
      clock,
      waitReason,
      read: (ranges) => readWithTime(ranges).then(rangesOf),
      readWithTime,
      write: (write) => this.#write(write, { isUrgent: true }),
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
    const message = WATCH.encode({ keys: keys.map((key) => ({ key })), takesJson: true });
    const options = { signals: [signal, this.#closed.signal], keepsAll: false };
    for await (const frame of this.#client.watch(this.#name, () => message, options)) {
      if (frame.length === 0) continue;
      yield (WATCH_OUTPUT.decode(frame).keys ?? []).map(({ entryIfChanged }) => entryIfChanged);
    }
  }

  /** Yields the encoded messages of a watch of the keys below a prefix, and its states after resets. */
  watchPrefix<State>(
    requestOf: () => Required<Pick<Watch, "prefix" | "after">>,
    { signals, restart }: Required<Omit<KvWatchOptions<State>, "keepsAll">>,
  ): AsyncGenerator<Uint8Array | State> {
    const messageOf = () => WATCH.encode({ ...requestOf(), takesJson: true });
    const options = { signals: [...signals, this.#closed.signal], keepsAll: true, restart };
    return this.#client.watch(this.#name, messageOf, options);
  }

  /** Ends the handle's watches, refuses further requests, and releases the client. */
  close(): Promise<void> {
    this.#closed.abort(new DOMException("The client is closed", "AbortError"));
    return this.#released ??= this.#release();
  }

  #queueingOfRead(ranges: readonly ReadRange[]): Parameters<KvConnectClient["read"]>[2] {
    return { caller: this.#caller, after: this.#writes.endOfCallsIn(ranges) };
  }

  async #read(
    request: SnapshotRead,
    options: Parameters<KvConnectClient["read"]>[2],
  ): Promise<SnapshotReadOutput> {
    for (const { start = "", end = "" } of checkLimit(request.ranges ?? [], "ranges")) {
      for (const bound of [start, end]) checkLimit(bound, "readKeyBytes");
    }
    this.#closed.signal.throwIfAborted();
    const sent = request.withTime ? this.clock.reading() : null;
    const output = decodeRead(
      await this.#client.read(this.#name, new ReadMessage(request), options)
        .catch(rethrowInvalidRequestAsTypeError),
    );
    if (sent !== null && output.dateMs !== undefined) this.clock.adjust(output.dateMs, sent);
    return output;
  }

  async #write(
    write: AtomicWrite | UnfinishedWrite,
    { after, ...options }: WriteOptions,
  ): Promise<AtomicWriteOutput> {
    this.#closed.signal.throwIfAborted();
    const { complete, mustRepeat }: Partial<UnfinishedWrite> = write;
    const message = new WriteMessage(write);
    const prepare = (complete || after) && (async () => {
      await after;
      // As another caller, these reads take turns with those of the program.
      const read: Connection["read"] = (ranges) =>
        this.#read({ ranges }, { caller: this }).then(rangesOf);
      return complete ? new WriteMessage(await complete(read)) : message;
    });
    const sent = this.clock.isUsed ? this.clock.reading() : null;
    const output = decodeWrite(
      await this.#client.write(this.#name, message, {
        ...options,
        prepare,
        mustRepeat: mustRepeat && ((response) => mustRepeat(decodeWrite(response))),
      }).catch(rethrowInvalidRequestAsTypeError),
    );
    if (sent !== null && output.dateMs !== undefined) this.clock.adjust(output.dateMs, sent);
    return output;
  }
}

function decodeRead(response: object): SnapshotReadOutput {
  return types.isUint8Array(response) ? SNAPSHOT_READ_OUTPUT.decode(response) : response;
}

function decodeWrite(response: object): AtomicWriteOutput {
  return types.isUint8Array(response) ? ATOMIC_WRITE_OUTPUT.decode(response) : response;
}

function rangesOf({ ranges = [] }: SnapshotReadOutput): readonly ReadRangeOutput[] {
  return ranges;
}

function rethrowInvalidRequestAsTypeError(cause: unknown): never {
  if (!(cause instanceof KvError && INVALID_REQUEST_CODES.has(cause.code))) throw cause;
  throw new TypeError(cause.message.replace(/\.$/, ""), { cause });
}

/** Whether a request failed because its range has too many keys or bytes. */
export function isRangeTooLarge(error: unknown): boolean {
  return error instanceof TypeError && error.cause instanceof KvError &&
    error.cause.code === "range_too_large";
}
