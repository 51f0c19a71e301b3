// A lock or a leadership as its holder sees it.

import { asyncMethods, refuseSurplus, syncMethods } from "@raftkv/core/api";
import { REQUEST_OPTIONS, type RequestOptions } from "../request_options.ts";
import { type Compare, HAS_FULL_KEY, when } from "../txn/compare.ts";
import { ClaimLostError } from "./claim_lost_error.ts";
import { checkOptionNames, type OptionNames } from "../option_names.ts";

/** The client's internal state behind a {@linkcode Claim}, with the functions that release it. */
interface ClaimHold {
  readonly key: string;
  readonly token: number;
  readonly signal: AbortSignal;
  release(options: RequestOptions): Promise<void>;
  abandon(): Promise<void>;
}

/** The time to live of a lock or leadership, and the limits of the wait for it. */
export interface ClaimOptions {
  /** Seconds until the lock is released if the holder's process crashes; 15 if not given. */
  readonly ttl?: number;
  /** Aborts the wait, and leaves the queue. */
  readonly signal?: AbortSignal;
  /** The longest wait in milliseconds; no limit if not given. With 0, only a free lock is taken. */
  readonly timeoutMs?: number;
}

/** Options of a lock. */
export interface LockOptions extends ClaimOptions {
  /** Tells operators who holds the lock or waits for it, such as a host and process. */
  readonly holder?: string;
}

export const CLAIM_OPTIONS: OptionNames<ClaimOptions> = {
  ttl: true,
  signal: true,
  timeoutMs: true,
};

const RELEASE_OPTIONS: OptionNames<Parameters<Claim["release"]>[0]> = {
  confirm: true,
  ...REQUEST_OPTIONS,
};

/**
 * A held lock or leadership.
 *
 * ```ts
 * import { connect, put } from "@raftkv/client";
 *
 * await using kv = connect({ endpoints: ["http://localhost:8001"] });
 * await using lock = await kv.lock("nightly");
 * await kv.txn().if(lock.held()).then(put("report", "done")).commit();
 * ```
 */
export class Claim implements AsyncDisposable {
  /** The full key of the lock or leadership in the store. A namespace does not make it relative. */
  readonly key: string;
  /**
   * The fencing token: greater than that of every earlier holder. A protected resource should
   * reject a smaller token than it has seen; {@linkcode Claim.held} does so for the store.
   */
  readonly token: number;
  readonly #hold: ClaimHold;

  /**
   * Wraps a lock or leadership that the client has acquired. Programs get one from `lock` or `elect`.
   */
  constructor(hold: ClaimHold) {
    this.key = hold.key;
    this.token = hold.token;
    this.#hold = hold;
  }

  /**
   * Aborted when the lock or leadership is lost or may be lost, with a {@linkcode ClaimLostError} as
   * the reason. The reason is an `AbortError` if the program has released it or closed the client.
   */
  get signal(): AbortSignal {
    return this.#hold.signal;
  }

  /**
   * Returns a transaction condition that is true while the lock or leadership is still held. It
   * means the same in every namespace and in the plain client.
   *
   * @example
   * ```ts
   * import { type Kv, put } from "@raftkv/client";
   * declare const kv: Kv, lock: Claim;
   * await kv.txn().if(lock.held()).then(put("report", "done")).commit();
   * ```
   */
  held(): Compare {
    const { json } = when(this.key).createRevision("=", this.token);
    return { json: { ...json, [HAS_FULL_KEY]: true } };
  }

  /**
   * Releases the lock or leadership to the next client in the queue. By default, it is no error if it
   * is already lost. With `confirm`, it resolves only if the store confirms that it was held until
   * then.
   *
   * @throws {ClaimLostError} with `confirm`, if it was lost
   *
   * @example
   * ```ts
   * declare const lock: Claim;
   * await lock.release();
   * ```
   */
  async release(options: RequestOptions & { readonly confirm?: boolean } = {}): Promise<void> {
    checkOptionNames(options, RELEASE_OPTIONS);
    const { confirm = false, ...request } = options;
    try {
      await this.#hold.release(request);
    } catch (error) {
      if (confirm || !(error instanceof ClaimLostError)) throw error;
    }
  }

  /**
   * Releases the lock or leadership, for `await using`. Does not throw if it was lost or the store
   * is unreachable.
   */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#hold.abandon();
  }
}

refuseSurplus(Claim.prototype, { ...syncMethods(0, "held"), ...asyncMethods(1, "release") });
