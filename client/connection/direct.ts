/**
 * The link to a node in the same process, for `@raftkv/embed`.
 *
 * @module
 */

import { type DirectResponse, isSocketOperation, type SendDirect } from "@raftkv/core/api";
import { LinkedList, type ListNode } from "../linked_list.ts";
import type { OperationRequest } from "../wire/operation.ts";
import { attachRawValue, RawValue, stringifyWithRawValues } from "../wire/raw_json.ts";
import { tryParseJsonKeepingRaw } from "../wire/response_checks.ts";
import type { ResponseSource } from "../wire/response_source.ts";
import type { AccessToken } from "./access_token.ts";
import { type AttemptResult, serverTimeoutMsOf } from "./attempt.ts";
import type { Link, LinkRequest } from "./link.ts";

export { Limiter } from "../time/limiter.ts";
export { checkOptionNames, type OptionNames } from "../option_names.ts";
export { brand } from "../brand.ts";
export { systemTimers } from "../time/timers.ts";
export { encodeMessage } from "../wire/operation.ts";

/** The client option `direct`. Its result returns the link for an operation; null if that needs `fetch`. */
export type DirectChannel = (token: AccessToken) => (operation: OperationRequest) => Link | null;

/** The most reads of one handle that its node works on, as on a WebSocket. Others wait in the client. */
export const READS_IN_FLIGHT_MAX = 1_024;

/** No shorter string can exceed the size limit of a request, even with an escape for each character. */
const FIELD_LENGTH_MAX = 131_072;

/** Builds the client option `direct` from a function that passes requests to the embedded node. */
export function directChannel(send: SendDirect): DirectChannel {
  return (token) => {
    const link = new DirectLink(send, token);
    return ({ op }) =>
      isSocketOperation(op) || op === "snapshotRead" || op === "atomicWrite" ? link : null;
  };
}

class DirectLink implements Link {
  from: ResponseSource = { nodeId: null, leaderId: null };
  readonly heardMs = Infinity;
  readonly #send: SendDirect;
  readonly #token: AccessToken;
  #reads = 0;
  /** For each read that waits, the function that lets it go. */
  readonly #waiting = new LinkedList<() => void>();
  readonly #places = new WeakMap<LinkRequest, ListNode<() => void>>();

  constructor(send: SendDirect, token: AccessToken) {
    this.#send = send;
    this.#token = token;
  }

  isHeardSince(): boolean {
    return true;
  }

  start(request: LinkRequest): boolean {
    const { request: kind, operation: { op, renewsTtlMs } } = request.attempt;
    const mayWait = kind === "read" && op !== "openSession" && renewsTtlMs === undefined;
    if (mayWait && this.#reads >= READS_IN_FLIGHT_MAX) {
      // A promise keeps the read in its caller's trace.
      void new Promise<void>((go) => this.#places.set(request, this.#waiting.add(go)))
        .then(() => this.#post(request, mayWait));
      return true;
    }
    if (mayWait) this.#reads++;
    this.#post(request, mayWait);
    return true;
  }

  forget(request: LinkRequest): void {
    const place = this.#places.get(request);
    if (place !== undefined) this.#waiting.delete(place);
  }

  #post(request: LinkRequest, mayWait: boolean): void {
    const { operation: { op, fields: given, message }, idempotencyKey } = request.attempt;
    const timeout = serverTimeoutMsOf(request.attempt);
    const fields: Record<string, unknown> = timeout === undefined ? {} : { timeout };
    if (idempotencyKey !== undefined) fields.idempotencyKey = idempotencyKey;
    let others: Record<string, unknown> | undefined;
    for (const name in given) {
      const field = given[name];
      if (isPlainField(field)) fields[name] = field;
      else if (field !== undefined) (others ??= {})[name] = field;
    }
    const body = others && stringifyWithRawValues(others);
    this.#send({ op, fields, body, message, token: this.#token.current, mayWait }, (response) => {
      this.from = response.from;
      if (mayWait) this.#passOn();
      request.end(resultOf(response));
    });
  }

  #passOn(): void {
    const { first } = this.#waiting;
    if (first === undefined) return void this.#reads--;
    this.#waiting.delete(first);
    first.item();
  }
}

/** Whether a field means to the node what its JSON would. */
function isPlainField(field: unknown): boolean {
  return typeof field === "string"
    ? field.length <= FIELD_LENGTH_MAX
    : typeof field === "boolean" || (Number.isSafeInteger(field) && !Object.is(field, -0));
}

function resultOf({ json, entries, message, error, from }: DirectResponse): AttemptResult {
  if (error) return { kind: "failure", failure: { ...error, kind: "responded" }, from };
  const body = message ?? (entries ? withParsedValues(entries) : tryParseJsonKeepingRaw(json!));
  return { kind: "success", body, status: 200, from };
}

interface Entry {
  value?: unknown;
  readonly encoding?: "base64";
}

function withParsedValues(entries: Entry & { readonly items?: readonly Entry[] }): object {
  for (const entry of entries.items ?? [entries]) {
    const { value: json, encoding } = entry;
    if (typeof json !== "string") continue;
    entry.value = JSON.parse(json);
    attachRawValue(entry, new RawValue(json, encoding));
  }
  return entries;
}
