// Operations on leases: grant, keep-alive, revoke, time to live, list.

import { LIMITS } from "@raftkv/core";
import { ApiError } from "@raftkv/core/api";
import type { LeaseCommand, LeaseTime } from "@raftkv/core/kv";
import * as z from "zod";
import { keyToJsonString } from "../json/kv_json.ts";
import {
  type AcceptedResult,
  type ProposeCall,
  type ServiceResponse,
  throwUnexpectedResult,
} from "../service/calls/service_call.ts";
import {
  addZodIssue,
  CALL_FIELDS,
  type CallFields,
  callOptionsOf,
  integerSchema,
  leaseIdSchema,
  ttlSecondsSchema,
} from "./fields.ts";
import { idempotencyKey, requestKeyOf, serviceResponseOfWrite } from "./idempotency_key.ts";
import { storeOperation } from "./operation.ts";
import { rangeReadPermission, READ_FIELDS, readCall } from "./read.ts";
import { parseKeyRange } from "./keys.ts";

/** The schema of the id of an existing lease. A malformed id fails with `lease_not_found`. */
const leaseIdOrNotFoundSchema: z.ZodType<number> = z.unknown().transform((given, context) => {
  if (given === undefined) return addZodIssue(context, "is missing");
  const text = typeof given === "string" || typeof given === "number" ? `${given}` : "";
  const id = /^[1-9]\d{0,15}$/.test(text) ? Number(text) : NaN;
  return Number.isSafeInteger(id)
    ? id
    : addZodIssue(context, "must be an integer from 1 to 2^53 - 1", { code: "lease_not_found" });
}).meta({
  description: "The id of the lease.",
  override: { type: ["string", "integer"], pattern: "^[1-9]\\d{0,15}$" },
});

/** Grants a lease. */
export const leaseGrant = storeOperation("leaseGrant", {
  fields: {
    ...CALL_FIELDS,
    idempotencyKey,
    ttl: ttlSecondsSchema.meta({ description: "The time to live, in seconds." }),
    lease: leaseIdSchema.optional().meta({
      description: "The id of the lease; by default any free one.",
    }),
  },
  failures: ["lease_exists"],
  call: (request) => {
    const { ttl, lease = 0 } = request;
    const command = {
      kind: "lease_grant",
      ...requestKeyOf(request),
      lease,
      ttlMs: ttl * 1_000,
    } as const;
    return leaseCall(command, request);
  },
});

/** Renews a lease for its whole time to live. */
export const leaseKeepAlive = storeOperation("leaseKeepAlive", {
  fields: { lease: leaseIdOrNotFoundSchema, ...CALL_FIELDS, idempotencyKey },
  failures: ["lease_not_found"],
  call: (request) => {
    const { lease } = request;
    return leaseCall({ kind: "lease_keep_alive", ...requestKeyOf(request), lease }, request);
  },
});

/** Revokes a lease and deletes its keys. */
export const leaseRevoke = storeOperation("leaseRevoke", {
  fields: { lease: leaseIdOrNotFoundSchema, ...CALL_FIELDS, idempotencyKey },
  failures: ["lease_not_found"],
  call: (request) => {
    const { lease } = request;
    return leaseCall({ kind: "lease_revoke", ...requestKeyOf(request), lease }, request);
  },
});

/** Returns the remaining time of a lease, and its keys. */
export const leaseTimeToLive = storeOperation("leaseTimeToLive", {
  fields: { lease: leaseIdOrNotFoundSchema, ...READ_FIELDS },
  failures: ["lease_not_found"],
  call: (request) =>
    readCall(
      request,
      { kind: "lease", mode: "read", lease: request.lease },
      (reader, { service }) => {
        const found = reader.lease(request.lease);
        if (found === null) throw new ApiError("lease_not_found");
        // The store's clock advances only when an entry is applied, so subtract the time since the
        // last one.
        const leftMs = Math.max(0, found.leftMs - service.monitor.idleMs);
        return {
          json: leaseJson({ ...found, leftMs }, reader.revision),
          revision: reader.revision,
        };
      },
    ),
});

/** Lists leases. */
export const leases = storeOperation("leases", {
  fields: {
    after: integerSchema(0).optional().meta({ description: "Only ids greater than this." }),
    limit: integerSchema(1, LIMITS.listItemsMax).optional().meta({
      description: "The maximum number of ids, from 1 to 1,000; by default 100.",
    }),
    ...READ_FIELDS,
  },
  call: (request) => {
    const { after = 0, limit = LIMITS.listItemsDefault } = request;
    return readCall(request, rangeReadPermission(parseKeyRange({})), (reader) => {
      const ids = reader.leaseIds(after, limit + 1);
      const { revision } = reader;
      const response = {
        leases: ids.slice(0, limit).map(String),
        more: ids.length > limit,
        revision,
      };
      return { json: JSON.stringify(response), revision };
    });
  },
});

function leaseCall(command: LeaseCommand, call: CallFields): ProposeCall {
  return { kind: "propose", command, ...callOptionsOf(call), respond: leaseResponse };
}

function leaseResponse(accepted: AcceptedResult): ServiceResponse {
  switch (accepted.kind) {
    case "lease_granted":
    case "lease_renewed": {
      const { lease, ttlMs, revision } = accepted;
      const json = JSON.stringify({ lease: `${lease}`, ttl: ttlMs / 1_000, revision });
      return serviceResponseOfWrite(accepted, json);
    }
    case "lease_revoked": {
      const { lease, deleted, revision } = accepted;
      return serviceResponseOfWrite(
        accepted,
        JSON.stringify({ lease: `${lease}`, deleted, revision }),
      );
    }
    default:
      return throwUnexpectedResult(accepted);
  }
}

function leaseJson({ id, ttlMs, leftMs, keys }: LeaseTime, revision: number): string {
  return `{"lease":"${id}","ttl":${leftMs / 1_000},"grantedTtl":${ttlMs / 1_000},` +
    `"keys":[${keys.map(keyToJsonString).join(",")}],"revision":${revision}}`;
}
