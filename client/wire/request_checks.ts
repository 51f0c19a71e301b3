// Refuses a request that would not reach a node unchanged, before a transport is chosen.
//
// A URL turns every value into text, and half of a surrogate pair into U+FFFD, while a message keeps
// both. So the fields outside the body must have types that mean the same either way. A body is the
// same JSON on every transport. Whether a value is in range is left to the node.

import { isRequestId, type RequestField } from "@raftkv/core/api";
import { checkKey, invalidRequestError } from "../kv_error.ts";
import { declaredFieldsOf, KEY_BYTES_MAX, type OperationRequest } from "./operation.ts";

/** The fields that return a node's own text to it. That text may name a key of etcd that is not UTF-8. */
const PAGE_POSITIONS: readonly string[] = ["cursor", "startAfter", "endBefore"];

/**
 * Checks the fields of a request against the table of operations.
 *
 * @throws {KvError} with the outcome `not_applied`, if the request cannot be sent
 */
export function checkRequest({ op, fields }: OperationRequest, requestId?: string): void {
  if (requestId !== undefined && !isRequestId(requestId)) {
    throw invalidRequestError(
      "invalid_argument",
      "Invalid requestId: Expected 1 to 128 visible ASCII characters",
    );
  }
  const declared = declaredFieldsOf(op);
  for (const name in fields) {
    const [field, value] = [declared.get(name), fields[name]];
    if (value === undefined && field?.location !== "path") continue;
    if (name === "key") checkKey(value as string);
    const fault = faultOf(field, value);
    if (fault === null) continue;
    const code = name === "key"
      ? "invalid_key"
      : field?.location === "body"
      ? "invalid_body"
      : "invalid_argument";
    throw invalidRequestError(code, `Invalid ${name}: ${fault}`);
  }
}

function faultOf(field: RequestField | undefined, value: unknown): string | null {
  if (field === undefined) return "The request has no such field";
  const { name, shape, location } = field;
  if (location === "body") {
    return name === "value" || isJson(value) ? null : "JSON cannot represent a part of it";
  }
  if (shape === "boolean") return typeof value === "boolean" ? null : "It is not true or false";
  if (typeof value !== "string") {
    // A node takes a number as digits too, and the id of a lease as a number.
    const mayBeNumber = shape !== "string" || name === "lease";
    if (!mayBeNumber) return "It is not a string";
    return Number.isFinite(value) ? null : "It is neither a finite number nor a string";
  }
  if (PAGE_POSITIONS.includes(name)) return null;
  if (!value.isWellFormed()) return "It contains an unpaired surrogate";
  // Far longer ones would exceed the limit on the head of an HTTP request.
  if (value.length > KEY_BYTES_MAX) return "It is longer than 2,048 bytes";
  // Such a path leads to another route. Only a key can go into the query instead.
  const isSegment = location === "path" && name !== "key";
  return isSegment && /^\.{0,2}$/.test(value) ? "It is empty, or only dots" : null;
}

/**
 * Whether a part of a body can be written as JSON. An undefined element would vanish from its list,
 * as the condition does in `txn.if(when(key))`. Values have been checked by `valueFields`.
 */
function isJson(part: unknown): boolean {
  if (typeof part !== "object") return ["string", "number", "boolean"].includes(typeof part);
  if (Array.isArray(part)) return Array.from(part).every(isJson);
  return Object.entries(part ?? {}).every(([name, field]) =>
    field === undefined || (name === "value" && typeof field === "object") || isJson(field)
  );
}
