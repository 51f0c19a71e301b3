// Translates the requests of a namespace into those of the store, and the responses back. Each type of
// message has its own function, so no value is ever taken for a key.

import { faultOfAll, type TypeOf } from "@raftkv/core/api";
import { checkKey, invalidRequestError, type KvError } from "../kv_error.ts";
import { HAS_FULL_KEY } from "../txn/compare.ts";
import type { DeleteSelection } from "../txn/deletion.ts";
import type { Selection } from "../txn/selection.ts";
import type { TxnAnswer, TxnFields } from "../txn/txn.ts";
import { KeyPrefix } from "../wire/key_prefix.ts";
import type { WatchMessageEvent } from "../wire/watch_message.ts";
import { namespacePrefix } from "./name.ts";

/** The fields with which a request selects a key or a range. */
type KeySelectionFields = Selection & { readonly key?: string };

/**
 * The transaction operations that a namespace supports. All select their keys with
 * `KeySelectionFields`.
 */
const OPERATIONS: readonly string[] = ["get", "put", "delete", "range", "increment"];

/** Adds a namespace's prefix to the keys of requests, and removes it from the keys of responses. */
export class NamespaceKeyTranslator {
  readonly prefix: KeyPrefix;
  readonly #name: string;
  /** The exclusive end of the namespace's key range. */
  readonly #end: string;

  /** @throws {TypeError} if the name is not valid for a namespace */
  constructor(name: string) {
    this.prefix = new KeyPrefix(namespacePrefix(name));
    this.#name = name;
    // "0" is the character after "/".
    this.#end = `${name}0`;
  }

  /** @throws {KvError} `invalid_key`, also for the empty key, which the prefix would hide */
  fullKey(key: string): string {
    checkKey(key);
    return this.prefix.add(key);
  }

  /**
   * Adds the prefix to a request's key or range. A request that has neither selects the whole
   * namespace.
   */
  fullRange<Request extends KeySelectionFields>(request: Request): Request {
    const { key, start, end, prefix = hasKeySelection(request) ? undefined : "" } = request;
    return {
      ...request,
      ...key !== undefined && { key: this.fullKey(key) },
      ...prefix !== undefined && { prefix: this.prefix.add(prefix) },
      ...(start !== undefined || end !== undefined) && {
        start: this.prefix.add(start === undefined ? "" : start),
        end: end === undefined ? this.#end : this.prefix.add(end),
      },
    };
  }

  /** Like `fullRange`, for a deletion. The node cannot tell that its range is a whole namespace. */
  fullDeletion(deletion: KeySelectionFields & DeleteSelection): KeySelectionFields {
    const fault = faultOfAll(deletion);
    if (fault !== null) throw invalidRequestError("invalid_body", `The field all ${fault}`);
    const { all: _, ...keys } = deletion;
    return this.fullRange(keys);
  }

  fullTxn({ compare, success, failure }: TxnFields): TxnFields {
    return {
      compare: (compare as KeySelectionFields[])
        .map((each) => HAS_FULL_KEY in each ? each : this.#fullNamedRange(each)),
      success: success.map((each) => this.#fullOperation(each)),
      failure: failure.map((each) => this.#fullOperation(each)),
    };
  }

  relativeTxn(answer: TxnAnswer): TxnAnswer {
    return { ...answer, responses: answer.responses.map((each) => this.#relativeResponse(each)) };
  }

  relativeEvent(event: WatchMessageEvent): WatchMessageEvent {
    const { prefix } = this;
    const previous = event.prevKv && { prevKv: prefix.removeFrom(event.prevKv) };
    return event.type === "put"
      ? { ...event, ...previous, kv: prefix.removeFrom(event.kv) }
      : { ...event, ...previous, key: prefix.remove(event.key) };
  }

  /**
   * Removes the prefix from the key in a node's error message. The key, if any, is the first quoted
   * text.
   */
  relativeMessage({ code, message }: Pick<KvError, "code" | "message">): string {
    const at = message.indexOf('"') + 1;
    const mayNameKey = code === "permission_denied" || code === "duplicate_key";
    if (!mayNameKey || !message.startsWith(this.prefix.text, at)) return message;
    const relative = message.slice(0, at) + this.prefix.remove(message.slice(at));
    return `In the namespace ${this.#name}: ${relative}`;
  }

  /** Like `fullRange`, for a part of a transaction, which must name its keys. */
  #fullNamedRange(part: KeySelectionFields): KeySelectionFields {
    if (hasKeySelection(part)) return this.fullRange(part);
    throw invalidRequestError(
      "invalid_body",
      "Cannot select keys: None are named; for all keys, pass an empty prefix",
    );
  }

  #fullOperation(operation: unknown): Record<string, KeySelectionFields> {
    const entries = Object.entries(operation as Record<string, KeySelectionFields>).map(
      ([kind, fields]) => {
        if (kind === "delete") return [kind, this.fullDeletion(fields)];
        if (OPERATIONS.includes(kind)) return [kind, this.#fullNamedRange(fields)];
        throw invalidRequestError(
          "invalid_body",
          `Cannot use the operation ${kind} in a namespace`,
        );
      },
    );
    return Object.fromEntries(entries);
  }

  #relativeResponse(response: TypeOf<"OperationResponse">): TypeOf<"OperationResponse"> {
    const { get, put, delete: deleted, range } = response;
    const relative = this.prefix.removeFrom.bind(this.prefix);
    if (get?.kv) return { get: { kv: relative(get.kv) } };
    if (put?.prevKv) return { put: { ...put, prevKv: relative(put.prevKv) } };
    if (deleted?.prevKvs) return { delete: { ...deleted, prevKvs: deleted.prevKvs.map(relative) } };
    if (range) return { range: { ...range, items: range.items.map(relative) } };
    return response;
  }
}

function hasKeySelection({ key, prefix, start, end }: KeySelectionFields): boolean {
  return [key, prefix, start, end].some((each) => each !== undefined);
}
