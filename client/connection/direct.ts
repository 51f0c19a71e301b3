/**
 * Sends attempts to a node in the same process, for `@raftkv/embed`. Any release may change these names.
 *
 * @module
 */

import { type FailureBody, type OperationName, specOf } from "@raftkv/core/api";
import type { StoreIdentity } from "@raftkv/core/identity/internal";
import type { RequestScope } from "../time/request_scope.ts";
import type { Timers } from "../time/timers.ts";
import {
  isMessage,
  locationsOf,
  messageFieldsOf,
  type OperationRequest,
} from "../wire/operation.ts";
import { messageText } from "../wire/raw_json.ts";
import { parseJson } from "../wire/response_checks.ts";
import type { ResponseSource } from "../wire/response_source.ts";
import type { AccessToken } from "./access_token.ts";
import {
  type Attempt,
  type AttemptResult,
  messageSuccessOf,
  noResponse,
  serverMsOf,
  silence,
} from "./attempt.ts";

/** Passes a request to the node. Resolves to null if that declines it. */
export type SendDirect = (request: {
  readonly op: OperationName;
  readonly fields: Readonly<Record<string, unknown>>;
  readonly body: string | undefined;
  readonly token: string | undefined;
  readonly store: StoreIdentity;
}) => Promise<
  { readonly content: string | FailureBody["error"]; readonly from: ResponseSource } | null
>;

/** Sends an attempt without a connection. Returns or resolves to null if it must take one. */
export type DirectChannel = (
  attempt: Attempt,
  client: { readonly token: AccessToken; readonly timers: Timers },
) => Promise<AttemptResult | null> | null;

/** A write that has just started. */
export interface OrderedWrite<T> {
  readonly call: OperationRequest;
  readonly scope: RequestScope;
  /** Its approximate length in characters. */
  readonly length: number;
  /** Whether it will wait for a watch or a session, so that later writes may take sequence numbers first. */
  readonly isDelayed: boolean;
  /** Sends it, with retries. */
  readonly send: (onAttempt?: OperationRequest["onAttempt"]) => Promise<T>;
}

/** The option `inOrder` of a client. It calls `send` once the write may go on, or its time is over. */
export type InOrder = <T>(write: OrderedWrite<T>) => Promise<T>;

/** Returns the option `direct` of a client. */
export function directChannel(send: SendDirect): DirectChannel {
  return (attempt, { token, timers }) => {
    const { operation, signal, store = {} } = attempt;
    const turn = operation.onAttempt?.(operation.fields.idempotencyKey as string);
    if (!isMessage(operation) || attempt.request === "admin" || signal.aborted) return null;
    return new Promise((resolve, reject) => {
      let sentMs: number | undefined;
      // A connection reports an aborted attempt as not sent.
      const onAbort = () =>
        resolve(sentMs === undefined ? null : noResponse(silence(timers.nowMs() - sentMs)));
      signal.addEventListener("abort", onAbort);
      const begin = () => {
        sentMs = timers.nowMs();
        const { fields, body } = partsOf(attempt);
        send({ op: operation.op, fields, body, token: token.current, store }).then((response) => {
          if (response === null) return resolve(null);
          const { content, from } = response;
          resolve(
            typeof content === "string"
              ? messageSuccessOf(operation, { body: parseJson(content), from })
              : { kind: "failure", failure: { ...content, kind: "responded" }, from },
          );
        }).catch(reject);
      };
      if (turn) turn.then(() => signal.aborted || begin()).catch(reject);
      else begin();
    });
  };
}

/** Divides the fields as HTTP does. */
function partsOf(attempt: Attempt): Pick<Parameters<SendDirect>[0], "fields" | "body"> {
  const { op } = attempt.operation;
  const all = messageFieldsOf(attempt.operation, serverMsOf(attempt));
  const fields: Record<string, unknown> = {};
  const inBody: Record<string, unknown> = {};
  for (const name of Object.keys(all)) {
    if (all[name] === undefined) continue;
    (locationsOf(op).get(name) === "body" ? inBody : fields)[name] = all[name];
  }
  return { fields, body: specOf(op).body === undefined ? undefined : messageText(inBody) };
}
