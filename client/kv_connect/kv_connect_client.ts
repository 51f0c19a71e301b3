/**
 * Carries encoded messages of KV Connect to a cluster. It finds the leader, avoids nodes that do not
 * respond, and retries requests; each write is applied at most once.
 *
 * @module
 */

import { isDatabaseName, OPERATIONS } from "@raftkv/core/api";
import { WEBSOCKET_REQUEST_BYTES_MAX } from "@raftkv/core/api/deno-kv";
import type { Fetch } from "../connection/http.ts";
import type { TokenSource } from "../connection/access_token.ts";
import type { Discovery } from "../nodes/discovery.ts";
import type { EndpointPicker } from "../nodes/endpoint_picker.ts";
import { earlierCallsTimeoutError, Limiter } from "../time/limiter.ts";
import { onAbort, type RequestScope } from "../time/request_scope.ts";
import type { Call, Touch, UnencodedMessage, WriteQueueing } from "../wire/operation.ts";
import { Requester } from "../request/requester.ts";
import { hasShape, isStream } from "../wire/response_checks.ts";
import { SocketWatch } from "../connection/socket_watch.ts";
import { WatchBroken } from "../connection/watch_stream.ts";
import { follow, type WatchConnection, type WatchSource } from "../watch/follow.ts";
import type { Timers } from "../time/timers.ts";
import { isBytes } from "../wire/raw_json.ts";
import { KvError } from "../kv_error.ts";
import type { ConnectOptions } from "../options.ts";
import { createRequestStack } from "../parts.ts";
import { createInterceptionCheck } from "../runtime/choice.ts";
import { httpFramesOf, readAhead, sendWatch, socketFramesOf } from "./watch_frames.ts";
import { type WatchConnectionPool, WatchPools } from "./watch_pools.ts";

export { checkConnectOptions } from "../options.ts";
export { commonPrefixOf } from "../request/touched_keys.ts";
export { backoffMs } from "../time/backoff.ts";
export { onAbort, type Touch };

/**
 * The longest wait for a request's first attempt before the client also sends it to a second node:
 * about the length of an election. The limit grows by as much with each further attempt.
 */
const HEDGE_DELAY_MS_MAX = 1_500;
/** The limit on concurrent reads, and on watches being opened. Each may take a connection. */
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

/** How a read or write waits for its turn. A caller sends only a few urgent calls at a time. */
type QueueingOptions = Pick<WriteQueueing, "caller" | "isUrgent">;

/** A request as bytes, or as an object that can be encoded. */
type RequestMessage = Uint8Array | UnencodedMessage;

/** The response to a request. A node on the same thread responds to an object with an object. */
type ResponseTo<Message> = Message extends Uint8Array ? Uint8Array : object;

/** How a watch goes on, and what ends it. */
export interface KvWatchOptions<State> {
  /** They end the watch without an error. */
  readonly signals: readonly AbortSignal[];
  /** Without it, the watch may skip to the latest message if its caller is slow. */
  readonly keepsAll: boolean;
  /** For a watch that can fall behind the store's history: how it begins again. */
  readonly restart?: {
    isBehind(): boolean;
    /** Reads the current state, which the watch yields. Resolves to null after a transient failure. */
    reset(signal: AbortSignal): Promise<State | null>;
  };
}

/** The silence after which the node of a watch counts as hung: it sends a ping every five seconds. */
const WATCH_SILENCE_MS_MAX = 7_000;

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
  readonly #reads: Limiter;
  readonly #openingWatches: Limiter;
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
    const needsFetch = options.webSocket === undefined
      ? createInterceptionCheck(options.tls)
      : undefined;
    const { context, connections: { send }, requester, fetch, release } = createRequestStack(
      options,
      { closed: this.#closing.signal, attemptStepMs: HEDGE_DELAY_MS_MAX, needsFetch },
    );
    const { timers, random, endpoints, discovery, timeoutMs, token } = context;
    this.timers = timers;
    this.random = random;
    this.#endpoints = endpoints;
    this.#discovery = discovery;
    this.#timeoutMs = timeoutMs;
    this.#watchRequesterOn = (fetch, keepsAll) =>
      new Requester({
        ...context,
        send: (endpoint, attempt) =>
          sendWatch(attempt, { send: (each) => send(endpoint, each, fetch), keepsAll }),
      });
    this.#requester = requester;
    const limit = { timers, slots: IN_FLIGHT_MAX, waitReason: () => this.obstacle };
    this.#reads = new Limiter(limit);
    this.#openingWatches = new Limiter(limit);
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
   * @param options `after` is the end of earlier writes, for which the read waits. It resolves to the
   *   time of their last response, at which the read's timeout restarts.
   */
  async read<Message extends RequestMessage>(
    database: string,
    message: Message,
    { after, caller, isUrgent }: QueueingOptions & {
      readonly after?: Promise<number> | undefined;
    } = {},
  ): Promise<ResponseTo<Message>> {
    const call = { op: "snapshotRead", fields: { database }, message, prefer: "leader" } as const;
    let timeoutMs = this.#timeoutMs;
    if (after !== undefined) {
      const startMs = Math.max(this.timers.nowMs(), await after);
      timeoutMs = Math.ceil(startMs + timeoutMs - this.timers.nowMs());
      if (timeoutMs <= 0) throw earlierCallsTimeoutError(this.#timeoutMs, this.obstacle);
    }
    const send = async (timeoutMs: number) => {
      const isSmall = message.length <= WEBSOCKET_REQUEST_BYTES_MAX &&
        this.timers.nowMs() - this.#largeReadMs >= HTTP_AFTER_LARGE_READ_MS;
      const output = await this.#requester.read({ ...call, isSmall, check: isOutput }, {
        timeoutMs,
      });
      if (isBytes(output) && output.length > WEBSOCKET_REQUEST_BYTES_MAX) {
        this.#largeReadMs = this.timers.nowMs();
      }
      return output as ResponseTo<Message>;
    };
    return await (isUrgent ? send(timeoutMs) : this.#reads.run({ timeoutMs, caller }, send));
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
   * Sends an `AtomicWrite`, and returns the `AtomicWriteOutput`.
   *
   * @param options With `prepare`, `message` only keeps the place of the one that this returns.
   */
  write<Message extends RequestMessage>(
    database: string,
    message: Message,
    { touches = () => [], prepare, ...options }:
      & Partial<Omit<WriteQueueing, "prepare">>
      & { readonly prepare?: (() => Promise<Message>) | undefined } = {},
  ): Promise<ResponseTo<Message>> {
    const requestOf = (message: Message) => ({
      op: "atomicWrite" as const,
      fields: { database },
      message,
      isSmall: message.length <= WEBSOCKET_REQUEST_BYTES_MAX,
    });
    const complete = prepare && (() => prepare().then(requestOf));
    const queueing = { ...options, touches, isPatient: true, prepare: complete };
    const call = { ...requestOf(message), prefer: "leader", check: isOutput, queueing } as const;
    return this.#requester.write(call, {}) as Promise<ResponseTo<Message>>;
  }

  /**
   * Sends a `Watch`, and yields its `WatchOutput` messages; an empty one is a ping. Once it has begun,
   * the watch continues through outages of any length. It ends with a signal or the client.
   *
   * @param messageOf Called whenever the watch is opened, after the caller has had all earlier messages.
   */
  watch<State = never>(
    database: string,
    messageOf: () => Uint8Array,
    options: KvWatchOptions<State>,
  ): AsyncGenerator<Uint8Array | State, void, undefined> {
    const callOf = (): Call<object> => ({
      op: "watchKeys",
      fields: { database },
      message: messageOf(),
      prefer: "any",
      check: (body) => isStream(body) || body instanceof SocketWatch,
    });
    const { timers, random } = this;
    const signals = [this.#closing.signal, ...options.signals];
    return follow((scope) => this.#watchSource(callOf, scope, options), {
      timers,
      random,
      signals,
    });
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
    const timeoutMs = this.#timeoutMs;
    return this.#reads.run({ timeoutMs }, (timeoutMs) => this.#requester.read(call, { timeoutMs }));
  }

  /** A watch opens like any read, with retries and hedging. Only its first opening has a timeout. */
  #watchSource<State>(
    callOf: () => Call<object>,
    { signal }: RequestScope,
    { keepsAll, restart }: KvWatchOptions<State>,
  ): WatchSource<Uint8Array | State> {
    let pool: WatchConnectionPool | undefined;
    onAbort(signal, () => pool?.leave());
    const fetch: Fetch = (url, init) => {
      signal.throwIfAborted();
      return (pool ??= this.#pools.enter()).fetch(url, init);
    };
    let hasBegun = false;
    const isBehind = () => restart?.isBehind() === true;
    const open = async (connection: WatchConnection) => {
      let endpoint = "";
      const onServed = (url: string) => endpoint = url;
      const send = (timeoutMs: number) =>
        this.#watchRequesterOn(fetch, keepsAll).read({ ...callOf(), onServed }, {
          signal,
          timeoutMs,
        });
      const limit = { timeoutMs: hasBegun ? Infinity : this.#timeoutMs, signal };
      const body = await this.#openingWatches.run(limit, send).catch((error) => {
        const isTransient = hasBegun && error instanceof KvError && error.retryable;
        throw isTransient ? new WatchBroken({ kind: "lost", message: error.message }) : error;
      });
      hasBegun = true;
      const stream = this.#discovery.streamScope(endpoint, connection.ending.signal).signal;
      const frames = isStream(body)
        ? httpFramesOf(body, stream)
        : socketFramesOf(body as SocketWatch, stream);
      const read = isStream(body) && pool?.isShared ? readAhead(frames, { keepsAll }) : frames;
      return this.#framesWhileCurrent(read, { connection, endpoint, isBehind });
    };
    const reset = async () => {
      const state = await restart!.reset(signal);
      hasBegun ||= state !== null;
      return state;
    };
    return { isBehind, reset, open };
  }

  async *#framesWhileCurrent(
    frames: AsyncIterator<Uint8Array>,
    { connection, endpoint, isBehind }: {
      readonly connection: WatchConnection;
      readonly endpoint: string;
      readonly isBehind: () => boolean;
    },
  ): AsyncGenerator<Uint8Array, void, undefined> {
    do {
      const frame = await connection.next(frames, WATCH_SILENCE_MS_MAX);
      if (frame === null || this.#endpoints.stores.isOfOtherStore(endpoint)) return;
      this.#discovery.onStreaming(endpoint, { isAnnounced: false });
      yield frame;
    } while (!isBehind());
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

/** Whether a response is one of KV Connect: bytes, or an object with its status. */
function isOutput(body: unknown): body is object {
  return isBytes(body) || typeof Object(body).status === "number";
}

function isMetadata(body: unknown): body is DatabaseMetadata {
  return hasShape(body, OPERATIONS.kvConnect.response);
}
