// Operations on the store as a whole: its revisions, and sessions.

import type { SessionAnswer } from "@raftkv/core/api";
import { RAISED_REVISION_MAX } from "@raftkv/core/kv";
import { type AcceptedResult, throwUnexpectedResult } from "../service/calls/service_call.ts";
import { CALL_FIELDS, callOptionsOf, integerSchema, timeout } from "./fields.ts";
import { idempotencyKey, requestKeyOf, serviceResponseOfWrite } from "./idempotency_key.ts";
import { storeOperation } from "./operation.ts";
import { TIMEOUT_MS_DEFAULT } from "../service/services.ts";

/** Compacts the history before a revision. */
export const compact = storeOperation("compact", {
  fields: {
    ...CALL_FIELDS,
    idempotencyKey,
    revision: integerSchema(1).meta({ description: "The first revision that can still be read." }),
  },
  failures: ["compacted", "future_revision"],
  call: (request) => ({
    kind: "propose",
    command: { kind: "compact", ...requestKeyOf(request), revision: request.revision },
    ...callOptionsOf(request),
    respond: compactOrRaiseRevisionResponse,
  }),
});

/**
 * Raises the store's revision to at least a given one, so that it can continue above the revisions
 * of another store. If the revision rises, all history is compacted. Repeating the request changes
 * nothing.
 */
export const raiseRevision = storeOperation("raiseRevision", {
  fields: {
    ...CALL_FIELDS,
    revision: integerSchema(1, RAISED_REVISION_MAX).meta({
      description: "The lowest revision to have.",
    }),
  },
  failures: ["range_too_large"],
  call: (request) => ({
    kind: "propose",
    command: { kind: "raise_revision", revision: request.revision },
    ...callOptionsOf(request),
    respond: compactOrRaiseRevisionResponse,
  }),
});

function compactOrRaiseRevisionResponse(accepted: AcceptedResult) {
  if (accepted.kind !== "compacted") return throwUnexpectedResult(accepted);
  const { compactRevision, revision } = accepted;
  return serviceResponseOfWrite(accepted, JSON.stringify({ compactRevision, revision }));
}

/** Opens a session, within which a repeated write takes effect once. */
export const openSession = storeOperation("openSession", {
  fields: { timeout },
  call: ({ timeout: timeoutMs = TIMEOUT_MS_DEFAULT }) => ({
    kind: "propose",
    command: { kind: "open_session" },
    timeoutMs,
    respond: (accepted) => {
      if (accepted.kind !== "session_opened") return throwUnexpectedResult(accepted);
      const { session, revision } = accepted;
      const response: SessionAnswer = { session: `${session}`, revision };
      return { json: JSON.stringify(response), revision };
    },
  }),
});
