// Transactions: conditions, and the operations to apply if they hold or do not hold.

import { asyncMethods, refuseSurplus } from "@raftkv/core/api";
import type { Compare } from "./compare.ts";
import { REQUEST_OPTIONS, type RequestOptions } from "../request_options.ts";
import type { TxnOperation } from "./txn_operation.ts";
import { checkOptionNames } from "../option_names.ts";

/** The operations of a transaction's `then` or `else` branch, in order. */
export type Operations = readonly TxnOperation<unknown>[];

/** Maps a tuple of transaction operations to the tuple of their results. */
export type ResultsOf<Ops extends Operations> = {
  readonly [At in keyof Ops]: Ops[At] extends TxnOperation<infer Result> ? Result : never;
};

/** The result of a transaction. */
export type TxnResult<Then extends Operations, Else extends Operations> =
  | {
    /** All conditions held. */
    readonly succeeded: true;
    /** The results of the operations in `then`. */
    readonly results: ResultsOf<Then>;
    /** The store's revision after the transaction. */
    readonly revision: number;
  }
  | {
    /** A condition did not hold. */
    readonly succeeded: false;
    /** The results of the operations in `else`. */
    readonly results: ResultsOf<Else>;
    /** The store's revision after the transaction. */
    readonly revision: number;
  };

/** The JSON of a transaction in a request. */
export interface TxnFields {
  /** The conditions that decide which branch is applied. */
  readonly compare: readonly unknown[];
  /** The operations to apply if all conditions hold. */
  readonly success: readonly unknown[];
  /** The operations to apply otherwise. */
  readonly failure: readonly unknown[];
}

/** The JSON response to a transaction. */
export interface TxnAnswer {
  /** Whether all conditions held. */
  readonly succeeded: boolean;
  /** The response to each applied operation. */
  readonly responses: readonly Readonly<Record<string, unknown>>[];
  /** The store's revision after the transaction. */
  readonly revision: number;
}

/** Sends a transaction to the store. */
export type SendTxn = (fields: TxnFields, options: RequestOptions) => Promise<TxnAnswer>;

/**
 * A transaction: it applies its operations at one revision, all of them or none. Each method
 * returns a new transaction, and {@linkcode Txn.commit} sends it.
 *
 * ```ts
 * import { connect, get, put, when } from "@raftkv/client";
 *
 * await using kv = connect({ endpoints: ["http://localhost:8001"] });
 * const claimed = await kv.txn()
 *   .if(when("jobs/7/owner").isMissing())
 *   .then(put("jobs/7/owner", "worker-1"))
 *   .else(get("jobs/7/owner"))
 *   .commit();
 * if (!claimed.succeeded) console.log(`taken by ${claimed.results[0]?.value}`);
 * ```
 */
export class Txn<Then extends Operations = readonly [], Else extends Operations = readonly []> {
  readonly #send: SendTxn;
  readonly #parts: ConstructorParameters<typeof Txn<Then, Else>>[1];

  /**
   * Creates a transaction.
   *
   * @param send Sends it to the store.
   */
  constructor(send: SendTxn, parts: {
    readonly compares: readonly Compare[];
    readonly then: Then;
    readonly else: Else;
  }) {
    this.#send = send;
    this.#parts = parts;
  }

  /**
   * Adds conditions, all of which must hold.
   *
   * @example
   * ```ts
   * import { when, whenCount } from "@raftkv/client";
   * declare const txn: Txn;
   * await txn.if(when("open").value("=", true), whenCount({ prefix: "job/" }).is("<", 9)).commit();
   * ```
   */
  if(...compares: readonly Compare[]): Txn<Then, Else> {
    const parts = this.#parts;
    return new Txn(this.#send, { ...parts, compares: [...parts.compares, ...compares] });
  }

  /**
   * Adds operations to apply if all conditions hold.
   *
   * In JavaScript, `await` on a transaction calls this method with two functions; it then commits.
   * The type checker refuses such an `await`.
   *
   * @example
   * ```ts
   * import { put, remove } from "@raftkv/client";
   * declare const txn: Txn;
   * await txn.then(remove("todo/7"), put("done/7", true)).commit();
   * ```
   */
  then<const Ops extends Operations>(...operations: Ops): Txn<readonly [...Then, ...Ops], Else> {
    const [first, second] = operations as readonly unknown[];
    if (typeof first === "function") {
      return this.commit().then(first as never, second as never) as never;
    }
    return new Txn(this.#send, { ...this.#parts, then: [...this.#parts.then, ...operations] });
  }

  /**
   * Adds operations to apply if a condition does not hold.
   *
   * @example
   * ```ts
   * import { get, when } from "@raftkv/client";
   * declare const txn: Txn;
   * await txn.if(when("owner").isMissing()).else(get("owner")).commit();
   * ```
   */
  else<const Ops extends Operations>(...operations: Ops): Txn<Then, readonly [...Else, ...Ops]> {
    return new Txn(this.#send, { ...this.#parts, else: [...this.#parts.else, ...operations] });
  }

  /**
   * Sends the transaction and returns its result.
   *
   * @throws {KvError} `duplicate_key`, `too_many_operations`, and the other failures of a write
   *
   * @example
   * ```ts
   * declare const txn: Txn;
   * const { succeeded, results } = await txn.commit({ timeoutMs: 2_000 });
   * ```
   */
  async commit(options: RequestOptions = {}): Promise<TxnResult<Then, Else>> {
    checkOptionNames(options, REQUEST_OPTIONS);
    const response = await this.#send({
      compare: this.#parts.compares.map(jsonOf),
      success: this.#parts.then.map(jsonOf),
      failure: this.#parts.else.map(jsonOf),
    }, options);
    const { succeeded, revision, responses } = response;
    const operations: Operations = succeeded ? this.#parts.then : this.#parts.else;
    const results = operations.map(({ read }, at) => {
      const [response] = Object.values(responses[at] ?? {});
      return read(response as never);
    });
    return { succeeded, results, revision } as unknown as TxnResult<Then, Else>;
  }
}

refuseSurplus(Txn.prototype, asyncMethods(1, "commit"));

/** Left out of the request, an array or `when(key)` would make a write unconditional. */
function jsonOf(part: Compare | TxnOperation<unknown>): unknown {
  if (typeof part?.json === "object") return part.json;
  throw new TypeError("Cannot commit: Pass each condition and operation as an argument of its own");
}
