/**
 * Carries encoded messages of KV Connect to a cluster. It finds the leader, avoids nodes that do not
 * respond, and retries requests; each write is applied at most once.
 *
 * @module
 */

import { isDatabaseName, OPERATIONS } from "@raftkv/core/api";
import { httpSender } from "../http/attempt.ts";
import { Discovery } from "../http/discovery.ts";
import { EndpointPicker } from "../http/endpoint_picker.ts";
import { RequestScope } from "../http/request_scope.ts";
import { Requester } from "../http/requester.ts";
import { hasShape, isStream } from "../http/response_checks.ts";
import { backoffMs } from "../http/retry.ts";
import { systemTimers, type Timers } from "../http/timers.ts";
import { transportOf } from "../http/transport.ts";
import type { ConnectOptions } from "../options.ts";
import { TIMEOUT_MS_DEFAULT, timeoutMsOf } from "../request_options.ts";
import { framesOf } from "./watch_frames.ts";

/** The time after which a client leaves a node that hangs: about the length of an election. */
const ATTEMPT_STEP_MS = 1_500;

/** The response to a metadata exchange, as far as this client reads it. */
export interface DatabaseMetadata {
  /** The URLs of the data paths. */
  readonly endpoints: readonly { readonly url: string }[];
}

/** A connection to the databases of a cluster. Its requests reject with a `KvError`. */
export class KvConnectClient implements AsyncDisposable {
  readonly #closing = new AbortController();
  readonly #requester: Requester;
  readonly #timers: Timers;
  readonly #random: () => number;
  readonly #release: () => Promise<void>;
  #released: Promise<void> | undefined;

  /**
   * Creates a client. It connects at the first request.
   *
   * @throws {TypeError} if an endpoint, the token or a certificate cannot be used
   */
  constructor(options: ConnectOptions) {
    const { random = Math.random, timers = systemTimers, discover: isLearning = true } = options;
    const endpoints = new EndpointPicker(options.endpoints, random());
    const timeoutMs = timeoutMsOf(options, TIMEOUT_MS_DEFAULT);
    const { fetch, close } = transportOf(options);
    const shared = { send: httpSender(fetch), timers, endpoints, closed: this.#closing.signal };
    const discovery = new Discovery({ ...shared, isLearning });
    this.#timers = timers;
    this.#random = random;
    this.#requester = new Requester({
      ...shared,
      random,
      discovery,
      timeoutMs,
      attemptStepMs: ATTEMPT_STEP_MS,
    });
    this.#release = async () => {
      await discovery.settled();
      close();
      await options.onClose?.();
    };
  }

  /** Sends the request of a metadata exchange. */
  metadata(database: string, message: Uint8Array): Promise<DatabaseMetadata> {
    const call = { op: "kvConnect", fields: { database }, message, prefer: "any" } as const;
    return this.#requester.read({ ...call, check: isMetadata }, {});
  }

  /** Sends a `SnapshotRead`, and returns the `SnapshotReadOutput`. */
  read(database: string, message: Uint8Array): Promise<Uint8Array> {
    const call = { op: "snapshotRead", fields: { database }, message, prefer: "leader" } as const;
    return this.#requester.read({ ...call, check: isBytes }, {});
  }

  /** Sends an `AtomicWrite` that is not applied, and rejects if it would fail now. */
  async dryRun(database: string, message: Uint8Array): Promise<void> {
    const call = { op: "dryRun", fields: { database }, message, prefer: "leader" } as const;
    await this.#requester.read({ ...call, check: isBytes }, {});
  }

  /** Sends an `AtomicWrite`, and returns the `AtomicWriteOutput`. */
  write(database: string, message: Uint8Array): Promise<Uint8Array> {
    const call = { op: "atomicWrite", fields: { database }, message, prefer: "leader" } as const;
    return this.#requester.write({ ...call, check: isBytes }, {});
  }

  /**
   * Sends a `Watch`, and yields each `WatchOutput`; an empty one is a ping. Once it has begun, the
   * watch continues through outages of any length. It ends with the signal or the client.
   */
  async *watch(
    database: string,
    message: Uint8Array,
    options: { readonly signal: AbortSignal },
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const call = { op: "watchKeys", fields: { database }, message, prefer: "any" } as const;
    const scope = new RequestScope(this.#timers, Infinity, [this.#closing.signal, options.signal]);
    const { signal } = scope;
    const open = (limit = {}) =>
      this.#requester.read({ ...call, check: isStream }, { signal, ...limit });
    try {
      let failures = 0;
      for (let stream = await open();; stream = await open({ timeoutMs: Infinity })) {
        for await (const frame of framesOf(stream, { signal, timers: this.#timers })) {
          failures = 0;
          yield frame;
        }
        await scope.sleep(backoffMs(++failures, this.#random()));
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      scope.dispose();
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

function isBytes(body: unknown): body is Uint8Array {
  return body instanceof Uint8Array;
}
