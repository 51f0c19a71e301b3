/**
 * Sends attempts to a node in the same process, for `@raftkv/embed`.
 *
 * @module
 */

import { type FailureBody, type OperationName, specOf } from "@raftkv/core/api";
import type { StoreIdentity } from "@raftkv/core/identity";
import type { RequestScope } from "../time/request_scope.ts";
import type { Timers } from "../time/timers.ts";
import { httpFieldLocationsOf, maySendOverWebSocket, messageFieldsOf } from "../wire/operation.ts";
import { stringifyWithRawValues } from "../wire/raw_json.ts";
import { tryParseJsonKeepingRaw } from "../wire/response_checks.ts";
import type { ResponseSource } from "../wire/response_source.ts";
import type { AccessToken } from "./access_token.ts";
import {
  type Attempt,
  type AttemptResult,
  noResponseResult,
  resultOfSuccessMessage,
  serverTimeoutMsOf,
  silenceFailure,
} from "./attempt.ts";

export { checkOptionNames, type OptionNames } from "../option_names.ts";
export { systemTimers } from "../time/timers.ts";

/**
 * Passes a request to the node in the same process. Resolves to null if the node declines to handle it.
 */
type SendToEmbeddedNode = (request: {
  readonly op: OperationName;
  readonly fields: Readonly<Record<string, unknown>>;
  readonly body: string | undefined;
  readonly token: string | undefined;
  readonly store: StoreIdentity;
}) => Promise<
  { readonly content: string | FailureBody["error"]; readonly from: ResponseSource } | null
>;

/**
 * Sends an attempt to an embedded node by a function call. Returns or resolves to null if the
 * attempt must go through the normal transport instead.
 */
export type DirectChannel = (
  attempt: Attempt,
  client: { readonly token: AccessToken; readonly timers: Timers },
) => Promise<AttemptResult | null> | null;

/** A callback that receives the session and sequence number that were assigned to a write. */
export type OnSequenceAssigned = (
  write: { readonly session: string; readonly sequence: number; readonly idempotencyKey: string },
) => void;

/**
 * The client option `inOrder`, with which an embedded node keeps writes in the order of their
 * calls. The client passes each write to it as the write starts. It must call `send` once the write
 * may proceed, or has timed out. `send` sends the write with retries, and calls `onSequence` when
 * the write first gets a sequence number.
 */
export type WriteOrderingHook = <T>(
  scope: RequestScope,
  send: (onSequence: OnSequenceAssigned) => Promise<T>,
) => Promise<T>;

/** Builds the client option `direct` from a function that passes requests to the embedded node. */
export function directChannel(send: SendToEmbeddedNode): DirectChannel {
  return (attempt, { token, timers }) => {
    const { operation, signal, store = {} } = attempt;
    // The node decides whether a write of Deno KV is too large.
    const isOffered = maySendOverWebSocket(operation) || operation.op === "atomicWrite";
    if (!isOffered || attempt.request === "admin" || signal.aborted) return null;
    return new Promise((resolve, reject) => {
      const sentMs = timers.nowMs();
      const onAbort = () => resolve(noResponseResult(silenceFailure(timers.nowMs() - sentMs)));
      signal.addEventListener("abort", onAbort);
      const { fields, body } = splitBodyFromFields(attempt);
      send({ op: operation.op, fields, body, token: token.current, store }).then((response) => {
        if (response === null) return resolve(null);
        const { content, from } = response;
        resolve(
          typeof content === "string"
            ? resultOfSuccessMessage(operation, { body: tryParseJsonKeepingRaw(content), from })
            : { kind: "failure", failure: { ...content, kind: "responded" }, from },
        );
      }).catch(reject);
    });
  };
}

/** Splits an attempt's fields into the JSON body and the other fields, as an HTTP request would. */
function splitBodyFromFields(
  attempt: Attempt,
): Pick<Parameters<SendToEmbeddedNode>[0], "fields" | "body"> {
  const { op, fields: given, message } = attempt.operation;
  const all = messageFieldsOf({ op, fields: given }, serverTimeoutMsOf(attempt));
  const fields: Record<string, unknown> = message === undefined ? {} : { message };
  const inBody: Record<string, unknown> = {};
  for (const name of Object.keys(all)) {
    if (all[name] === undefined) continue;
    (httpFieldLocationsOf(op).get(name) === "body" ? inBody : fields)[name] = all[name];
  }
  return {
    fields,
    body: specOf(op).body === undefined ? undefined : stringifyWithRawValues(inBody),
  };
}
