/**
 * Carries encoded messages of KV Connect to a cluster. It finds the leader, avoids nodes that do not
 * respond, and retries requests; each write is applied at most once.
 *
 * @module
 */

import { isDatabaseName, OPERATIONS } from "@raftkv/core/api";
import { MESSAGE_RESULT_BYTES_MAX, WEBSOCKET_REQUEST_BYTES_MAX } from "@raftkv/core/api/deno-kv";
import type { Fetch } from "../connection/http.ts";
import type { TokenSource } from "../connection/access_token.ts";
import type { Discovery } from "../nodes/discovery.ts";
import type { EndpointPicker } from "../nodes/endpoint_picker.ts";
import { Limiter } from "../time/limiter.ts";
import { onAbort, RequestScope } from "../time/request_scope.ts";
import type { Call } from "../wire/operation.ts";
import { Requester } from "../request/requester.ts";
import { hasShape, isStream } from "../wire/response_checks.ts";
import { backoffMs } from "../time/backoff.ts";
import type { Timers } from "../time/timers.ts";
import { isBytes } from "../wire/raw_json.ts";
import { KvError } from "../kv_error.ts";
import type { ConnectOptions } from "../options.ts";
import { createRequestStack } from "../parts.ts";
import { createInterceptionCheck } from "../runtime/choice.ts";
import { sendWatch } from "./socket_watches.ts";
import { framesOf, readAhead, UnreadMessages } from "./watch_frames.ts";
import { type WatchConnectionPool, WatchPools } from "./watch_pools.ts";

export { checkConnectOptions } from "../options.ts";
export { backoffMs, onAbort };

/**
 * The longest wait for a request's first attempt before the client also sends it to a second node:
 * about the length of an election. The limit grows by as much with each further attempt.
 */
const HEDGE_DELAY_MS_MAX = 1_500;
/**
 * The limit on concurrent reads, on concurrent writes, and on watches being opened. Each may take a
 * connection.
 */
const IN_FLIGHT_MAX = 64;
/**
 * After a response larger than `WEBSOCKET_REQUEST_BYTES_MAX`, reads use HTTP for this time, since
 * more large responses are likely.
 */
const HTTP_AFTER_LARGE_READ_MS = 1_000;

/** The part of KV Connect's metadata response that this client reads. */
export interface DatabaseMetadata {
  /** The URLs to which KV Connect's reads, writes and watches are sent. */
  readonly endpoints: readonly { readonly url: string }[];
}

/** How a read or write waits for its turn. */
export interface QueueingOptions {
  /**
   * Identifies one of several callers that share the client. Each then has its own queue, so that the
   * others do not wait for the whole of its bursts.
   */
  readonly caller?: object | undefined;
  /**
   * Whether the call skips the queue for the 64 slots, as those of a queue's listener must. The caller
   * sends only a few such calls at a time.
   */
  readonly skipsQueue?: boolean | undefined;
}

/** The pool of a watch, which it enters at its first HTTP request. */
interface WatchHttpState {
  pool?: WatchConnectionPool;
}

type ReadAndWriteLimiters = Readonly<Record<"reads" | "writes", Limiter>>;

/** A connection to the databases of a cluster. Its requests reject with a `KvError`. */
export class KvConnectClient implements AsyncDisposable {
  /** The client's clock and timers: those of the `timers` option, or else the runtime's. */
  readonly timers: Timers;
  /** Returns random numbers in [0, 1). */
  readonly random: () => number;
  readonly #closing = new AbortController();
  readonly #endpoints: EndpointPicker;
  readonly #discovery: Discovery;
  /** Returns a requester that opens watches, and uses this `fetch` if it needs HTTP. */
  readonly #watchRequesterOn: (fetch: Fetch, keepsAll: boolean) => Requester;
  readonly #requester: Requester;
  readonly #timeoutMs: number;
  /** The size up to which a result is cheaper as a message than over HTTP. A WebSocket needs base64. */
  readonly #smallResultBytesMax: number;
  readonly #limiters: ReadAndWriteLimiters & { readonly watches: Limiter };
  readonly #callers = new WeakMap<object, ReadAndWriteLimiters>();
  readonly #pools: WatchPools;
  readonly #release: () => Promise<void>;
  /** The time of the last read response that was larger than `WEBSOCKET_REQUEST_BYTES_MAX`. */
  #largeReadMs = -Infinity;
  #released: Promise<void> | undefined;

  /**
   * Creates a client. It connects at the first request.
   *
   * @throws {TypeError} if an endpoint, the token or a certificate cannot be used
   */
  constructor(options: ConnectOptions<TokenSource>) {
    const { discover = true } = options;
    const needsFetch = options.webSocket === undefined
      ? createInterceptionCheck(options.tls)
      : undefined;
    const { context, connections: { send }, requester, fetch, release } = createRequestStack(
      { ...options, discover: Boolean(discover) },
      { closed: this.#closing.signal, attemptStepMs: HEDGE_DELAY_MS_MAX, needsFetch },
    );
    const { timers, random, endpoints, discovery, timeoutMs, token } = context;
    this.timers = timers;
    this.random = random;
    this.#endpoints = endpoints;
    this.#discovery = discovery;
    this.#timeoutMs = timeoutMs;
    this.#smallResultBytesMax = "direct" in options
      ? MESSAGE_RESULT_BYTES_MAX
      : WEBSOCKET_REQUEST_BYTES_MAX;
    this.#watchRequesterOn = (fetch, keepsAll) =>
      new Requester({
        ...context,
        send: (endpoint, attempt) =>
          sendWatch(attempt, { send: (each) => send(endpoint, each, fetch), keepsAll }),
      });
    this.#requester = requester;
    this.#limiters = { reads: this.#limiter(), writes: this.#limiter(), watches: this.#limiter() };
    this.#pools = new WatchPools({ ...options, token }, fetch);
    this.#release = release;
  }

  /**
   * Describes the latest failed attempts of a read or write; undefined if one has since succeeded,
   * or was refused for good and certainly not applied.
   */
  get obstacle(): Error | undefined {
    return this.#requester.waitReason;
  }

  /** Whether requests fail because endpoints lead to another store than the one that this client uses. */
  get hasStoreConflict(): boolean {
    return this.#endpoints.stores.split !== null || this.#endpoints.lacksNode;
  }

  /** A number that changes when the client moves to another store, whose versionstamps are unrelated. */
  get storeGeneration(): number {
    return this.#endpoints.stores.generation;
  }

  /** Sends KV Connect's metadata request for a database, and returns the response. */
  metadata(database: string, message: Uint8Array): Promise<DatabaseMetadata> {
    const call = { op: "kvConnect", fields: { database }, message, prefer: "any" } as const;
    return this.#read({ ...call, check: isMetadata });
  }

  /**
   * Sends a `SnapshotRead`, and returns the `SnapshotReadOutput`.
   *
   * @param options `after` is the end of earlier writes, for which the read waits. Meanwhile its
   *   timeout restarts whenever a write succeeds, as theirs does.
   */
  async read(
    database: string,
    message: Uint8Array,
    { after, ...queueing }: QueueingOptions & { readonly after?: Promise<unknown> | undefined } =
      {},
  ): Promise<Uint8Array> {
    const call = { op: "snapshotRead", fields: { database }, message, prefer: "leader" } as const;
    let timeoutMs = this.#timeoutMs;
    if (after !== undefined) {
      const arrivalMs = this.timers.nowMs();
      await after;
      timeoutMs = Math.ceil(this.#limiters.writes.leftMs(arrivalMs, timeoutMs));
      if (timeoutMs <= 0) throw this.#limiters.writes.timeoutError(this.#timeoutMs);
    }
    return await this.#limit("reads", { ...queueing, timeoutMs }, async (timeoutMs) => {
      const isSmall = message.length <= WEBSOCKET_REQUEST_BYTES_MAX &&
        this.timers.nowMs() - this.#largeReadMs >= HTTP_AFTER_LARGE_READ_MS;
      const output = await this.#requester.read({ ...call, isSmall, check: isBytes }, {
        timeoutMs,
      });
      if (output.length > this.#smallResultBytesMax) this.#largeReadMs = this.timers.nowMs();
      return output;
    });
  }

  /**
   * Checks an `AtomicWrite` without applying it. Rejects if the store would refuse it now, but not
   * if one of the write's own checks would fail.
   */
  async dryRun(database: string, message: Uint8Array): Promise<void> {
    const call = { op: "dryRun", fields: { database }, message, prefer: "leader" } as const;
    await this.#read({ ...call, check: isBytes });
  }

  /**
   * Sends an `AtomicWrite`, and returns the `AtomicWriteOutput`. A message that is still being encoded
   * may be a promise, and keeps its place in the queue.
   */
  write(
    database: string,
    message: Uint8Array | Promise<Uint8Array>,
    queueing: QueueingOptions = {},
  ): Promise<Uint8Array> {
    const callOf = (message: Uint8Array): Call<Uint8Array> => ({
      op: "atomicWrite",
      fields: { database },
      message,
      prefer: "leader",
      isSmall: message.length <= WEBSOCKET_REQUEST_BYTES_MAX,
      check: isBytes,
    });
    const call = message instanceof Promise ? message.then(callOf) : callOf(message);
    // The caller gets this error when the write's turn comes.
    if (call instanceof Promise) call.catch(() => {});
    const send = (timeoutMs: number) => this.#requester.write(call, { timeoutMs });
    return this.#limit("writes", queueing, send);
  }

  /**
   * Sends a `Watch`, and yields its `WatchOutput` messages; an empty one is a ping. Once it has begun,
   * the watch continues through outages of any length. It ends with the signal or the client.
   *
   * @param messageOf Called whenever the watch is opened, after the caller has had all earlier messages.
   * @param options Without `keepsAll`, it may skip to the latest message if the caller is slow.
   */
  async *watch(
    database: string,
    messageOf: () => Uint8Array,
    options: { readonly signal: AbortSignal; readonly keepsAll: boolean },
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const callOf = (): Call<ReadableStream<Uint8Array>> => (
      {
        op: "watchKeys",
        fields: { database },
        message: messageOf(),
        prefer: "any",
        check: isStream,
      }
    );
    const left = new AbortController();
    const signals = [this.#closing.signal, options.signal, left.signal];
    const scope = new RequestScope(this.timers, Infinity, signals);
    if (scope.signal.aborted) return scope.dispose();
    const http: WatchHttpState = {};
    // Clean up on abort too, since a caller that stops reading never reaches the `finally` below.
    onAbort(scope.signal, () => {
      scope.dispose();
      http.pool?.leave();
    });
    try {
      yield* this.#follow(callOf, { http, scope, keepsAll: options.keepsAll });
    } catch (error) {
      if (!scope.signal.aborted) throw error;
    } finally {
      left.abort();
    }
  }

  /** Ends all requests and watches. A write that is in progress may still be applied. */
  close(): Promise<void> {
    this.#closing.abort(new DOMException("The client is closed", "AbortError"));
    return this.#released ??= this.#release();
  }

  /** Closes the client. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #read<T>(call: Call<T>): Promise<T> {
    return this.#limit(
      "reads",
      {},
      (timeoutMs) => this.#requester.read(call, { timeoutMs }),
    );
  }

  /** Runs work once there is a free slot, both in the caller's own limiter and in the client's. */
  #limit<T>(
    kind: keyof ReadAndWriteLimiters,
    { caller, skipsQueue, timeoutMs = this.#timeoutMs }: QueueingOptions & { timeoutMs?: number },
    work: (timeoutMs: number) => Promise<T>,
  ): Promise<T> {
    if (skipsQueue) return work(timeoutMs);
    const run = (timeoutMs: number) => this.#limiters[kind].run({ timeoutMs }, work);
    if (caller === undefined) return run(timeoutMs);
    const { reads, writes } = this.#limiters;
    const own = this.#callers.get(caller) ??
      { reads: this.#limiter(reads), writes: this.#limiter(writes) };
    this.#callers.set(caller, own);
    return own[kind].run({ timeoutMs }, run);
  }

  #limiter(next?: Limiter): Limiter {
    const { timers } = this;
    return new Limiter({ timers, slots: IN_FLIGHT_MAX, waitReason: () => this.obstacle, next });
  }

  /**
   * Yields the frames of a watch. Whenever its stream ends, it opens the watch again, possibly at
   * another node.
   */
  async *#follow(
    callOf: () => Call<ReadableStream<Uint8Array>>,
    { http, scope, keepsAll }: {
      readonly http: WatchHttpState;
      readonly scope: RequestScope;
      readonly keepsAll: boolean;
    },
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const { signal } = scope;
    let endpoint = "";
    const onServed = (url: string) => endpoint = url;
    const fetch: Fetch = (url, init) => {
      signal.throwIfAborted();
      return (http.pool ??= this.#pools.enter()).fetch(url, init);
    };
    const open = (limitMs: number) =>
      this.#limiters.watches.run(
        { timeoutMs: limitMs, signal },
        (timeoutMs) =>
          this.#watchRequesterOn(fetch, keepsAll).read({ ...callOf(), onServed }, {
            signal,
            timeoutMs,
          }),
      );
    const reopen = () =>
      open(Infinity).catch((error) => {
        if (error instanceof KvError && error.retryable) return null;
        throw error;
      });
    let failures = 0;
    let body: ReadableStream<Uint8Array> | null = await open(this.#timeoutMs);
    for (;; body = await reopen()) {
      if (body !== null) {
        const stream = this.#discovery.streamScope(endpoint, signal);
        const frames = framesOf(body, { signal: stream.signal, timers: this.timers });
        const read = http.pool?.isShared
          ? readAhead(frames, new UnreadMessages({ keepsAll }))
          : frames;
        for await (const frame of read) {
          if (this.#endpoints.stores.isOfOtherStore(endpoint)) break;
          this.#discovery.onStreaming(endpoint, { isAnnounced: false });
          failures = 0;
          yield frame;
        }
        stream.dispose();
      }
      await scope.sleep(backoffMs(++failures, this.random()));
    }
  }
}

/**
 * Checks the name of a database.
 *
 * @throws {TypeError} if no node would accept it
 */
export function checkDatabaseName(name: string): void {
  if (isDatabaseName(name)) return;
  throw new TypeError(
    `Cannot use database "${name}": A name has 1 to 64 letters, digits, "_", "." and "-", ` +
      `and begins with neither "." nor "-"`,
  );
}

function isMetadata(body: unknown): body is DatabaseMetadata {
  return hasShape(body, OPERATIONS.kvConnect.response);
}
