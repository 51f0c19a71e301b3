// Shared by the operations on keys: ranges, conditions, and the transaction that every write
// becomes.

import { ApiError } from "@raftkv/core/api";
import {
  type Compare,
  duplicateKey,
  type Key,
  KEY_FIRST,
  keyAfter,
  type KeyRange,
  type Operation,
  type OperationResult,
  prefixEnd,
  type RequestKey,
  type TxnCommand,
  type TxnResponse,
  validateTxn,
} from "@raftkv/core/kv";
import * as z from "zod";
import { keyToJsonString } from "../json/kv_json.ts";
import { ReplayedFailure } from "../service/calls/error_response.ts";
import {
  type AcceptedResult,
  type ProposeCall,
  type ServiceResponse,
  throwUnexpectedResult,
} from "../service/calls/service_call.ts";
import {
  addZodIssue,
  type CallFields,
  callOptionsOf,
  rangeBoundSchema,
  strictBooleanSchema,
  zodErrorOption,
} from "./fields.ts";
import { requestKeyOf } from "./idempotency_key.ts";
import type { ParsedFields } from "./operation.ts";

/** The fields of a range. */
export const RANGE_FIELDS = {
  prefix: rangeBoundSchema.optional().meta({
    description: "The prefix of the keys, compared by bytes.",
  }),
  start: rangeBoundSchema.optional().meta({ description: "The first key of the range." }),
  end: rangeBoundSchema.optional().meta({
    description: "The end of the range, which does not include this key.",
  }),
};

/** The fields of a range to delete. */
export const DELETED_RANGE_FIELDS = {
  ...RANGE_FIELDS,
  all: strictBooleanSchema.optional().meta({
    description:
      "Set this, and no prefix or bound, to delete every key. An empty prefix is refused.",
  }),
};

/** The parsed values of `prefix`, `start` and `end`. */
type RangeFields = ParsedFields<typeof RANGE_FIELDS>;

/**
 * Returns the range of a `prefix`, or of `start` and `end`: all keys if none is given.
 *
 * @throws {ApiError} `invalid_argument`
 */
export function parseKeyRange({ prefix, start, end }: RangeFields): KeyRange {
  if (prefix === undefined) return { start: start ?? KEY_FIRST, end: end ?? null };
  if (start === undefined && end === undefined) return { start: prefix, end: prefixEnd(prefix) };
  throw new ApiError("invalid_argument", "Specify either prefix, or start and end, not both.");
}

/**
 * The revisions in an `If-Match` or `If-None-Match` condition; `*` stands for any revision of an
 * existing key.
 */
type EntityTagRevisions = "*" | readonly number[];

const ENTITY_TAGS_MAX = 64;
const ENTITY_TAGS_ERROR = zodErrorOption(
  `must be * or revisions in quotes, ${ENTITY_TAGS_MAX} at most`,
);

/**
 * Creates the schema of a condition: `*` or revisions, over HTTP as entity tags (RFC 9110, §8.8.3).
 * Other tags are valid, but match no key.
 *
 * @param takesWeak Whether a weak tag, which a cache or proxy has made, matches.
 */
function entityTagsSchema({ takesWeak }: { readonly takesWeak: boolean }) {
  return z.union([
    z.literal("*", ENTITY_TAGS_ERROR),
    z.int(ENTITY_TAGS_ERROR).min(1, ENTITY_TAGS_ERROR).transform((
      revision,
    ): EntityTagRevisions => [revision]),
    z.string(ENTITY_TAGS_ERROR).transform((text, context): EntityTagRevisions =>
      parseEntityTagRevisions(text, takesWeak) ??
        addZodIssue(context, ENTITY_TAGS_ERROR.error({ input: text }))
    ),
  ], ENTITY_TAGS_ERROR).optional();
}

/** Parses a list of entity tags; null if it is malformed or too long. */
function parseEntityTagRevisions(text: string, takesWeak: boolean): readonly number[] | null {
  const item = /[\t ]*(?:(W\/)?("[!#-~\x80-\uffff]*")[\t ]*)?(?:,|$)/y;
  const revisions: number[] = [];
  let tags = 0;
  while (item.lastIndex < text.length) {
    const found = item.exec(text);
    if (found === null) return null;
    const [, weak, tag] = found;
    if (tag === undefined) continue;
    tags++;
    const revision = /^"[1-9]\d{0,15}"$/.test(tag) ? Number(tag.slice(1, -1)) : NaN;
    if (Number.isSafeInteger(revision) && (weak === undefined || takesWeak)) {
      revisions.push(revision);
    }
  }
  return tags > 0 && tags <= ENTITY_TAGS_MAX ? revisions : null;
}

/** The schemas of `ifMatch` and `ifNoneMatch`, which make a write conditional. */
export const CONDITION_FIELDS = {
  ifMatch: entityTagsSchema({ takesWeak: false }).meta({
    description:
      "Write only if the key's `modRevision` is one of these; with `*`, if the key exists.",
  }),
  ifNoneMatch: entityTagsSchema({ takesWeak: true }).meta({
    description:
      "Write only if the key's `modRevision` is none of these; with `*`, if the key does not exist.",
  }),
};

/** The options of a write of one key. */
interface KeyWriteOptions extends CallFields {
  readonly ifMatch?: EntityTagRevisions | undefined;
  readonly ifNoneMatch?: EntityTagRevisions | undefined;
  readonly idempotencyKey?: RequestKey | undefined;
}

/**
 * Creates the call for a write of one key, as a transaction with one operation. If the write's
 * condition fails, the transaction reads the key instead.
 */
export function keyWriteCall(
  operation: Operation & { readonly key: Key },
  write: KeyWriteOptions,
  respond: (committed: TxnResponse) => ServiceResponse,
): ProposeCall {
  const { ifMatch, ifNoneMatch } = write;
  const operations = [operation];
  // One operation on one key always is a valid transaction.
  if (ifMatch === undefined && ifNoneMatch === undefined) {
    const command: TxnCommand = { kind: "commit", operations, ...requestKeyOf(write) };
    return uncheckedTxnCall(command, write, respond);
  }
  const { key } = operation;
  // The failure message names the present revision of the key.
  const reading: Operation[] = [{ kind: "get", key }];
  const { compares, isNegated } = txnConditionOfEntityTags(key, { ifMatch, ifNoneMatch });
  const branches = isNegated
    ? { operations: reading, otherwise: operations }
    : { operations, otherwise: reading };
  const command: TxnCommand = { kind: "commit", ...requestKeyOf(write), compares, ...branches };
  return uncheckedTxnCall(command, write, respond);
}

/**
 * Validates a transaction, and creates the call that proposes it.
 *
 * @throws {ApiError} `too_many_operations` or `duplicate_key`
 */
export function validatedTxnCall(
  command: TxnCommand,
  call: CallFields,
  respond: (committed: TxnResponse) => ServiceResponse,
): ProposeCall {
  const fault = validateTxn(command);
  if (fault === "duplicate_key") throw duplicateKeyFailure(command);
  if (fault !== null) throw new ApiError("too_many_operations");
  return uncheckedTxnCall(command, call, respond);
}

function duplicateKeyFailure(command: TxnCommand): ApiError {
  const key = duplicateKey(command);
  // A duplicate that is the empty prefix has no key to name.
  const text = key === null || key === "" ? "a key" : `the key ${keyToJsonString(key)}`;
  return new ApiError("duplicate_key", `The transaction may write ${text} twice.`);
}

/**
 * Returns the result of the only operation of a transaction.
 *
 * @throws {ApiError} `precondition_failed` if its condition did not hold
 */
export function requireSoleOperationResult<Kind extends OperationResult["kind"]>(
  committed: TxnResponse,
  kind: Kind,
): Extract<OperationResult, { readonly kind: Kind }> {
  const [result] = committed.results;
  if (result?.kind === "get") {
    const { record } = result;
    const found = record === null
      ? "The key does not exist."
      : `Its revision is ${record.modRevision}.`;
    const failure = new ApiError("precondition_failed", found);
    throw committed.replayed === true ? new ReplayedFailure(failure) : failure;
  }
  return result !== undefined && isResultOfKind(result, kind)
    ? result
    : throwUnexpectedResult(committed);
}

function uncheckedTxnCall(
  command: TxnCommand,
  fields: CallFields,
  respond: (committed: TxnResponse) => ServiceResponse,
): ProposeCall {
  const { timeoutMs, explain } = callOptionsOf(fields);
  const onAccepted = (accepted: AcceptedResult) =>
    accepted.kind === "committed" ? respond(accepted) : throwUnexpectedResult(accepted);
  return { kind: "propose", command, timeoutMs, explain, respond: onAccepted };
}

/** Comparisons that must all hold for the write; if negated, the write happens unless all hold. */
interface KeyWriteCondition {
  readonly compares: readonly Compare[];
  readonly isNegated?: true;
}

function txnConditionOfEntityTags(
  key: Key,
  { ifMatch, ifNoneMatch }: Pick<KeyWriteOptions, "ifMatch" | "ifNoneMatch">,
): KeyWriteCondition {
  const range = { start: key, end: keyAfter(key) };
  // A missing key has version 0.
  const isThere: Compare = { ...range, target: "version", relation: ">", operand: 0 };
  const isAway: Compare = { ...range, target: "version", relation: "=", operand: 0 };
  const isNot = (revision: number): Compare => (
    { ...range, target: "mod", relation: "!=", operand: revision }
  );
  const noneOf = ifNoneMatch === "*" ? [isAway] : ifNoneMatch?.map(isNot) ?? [];
  if (ifMatch === undefined) return { compares: noneOf };
  if (ifMatch === "*") return { compares: [isThere, ...noneOf] };
  const [first, ...others] = ifMatch;
  if (first === undefined) return { compares: [isThere, isAway] };
  if (others.length === 0) {
    return { compares: [{ ...range, target: "mod", relation: "=", operand: first }, ...noneOf] };
  }
  // A transaction can only require all of its comparisons. So "equals one of these" is expressed as
  // "differs from all of these", with the branches swapped.
  const left = ifMatch.filter((each) => ifNoneMatch !== "*" && !ifNoneMatch?.includes(each));
  return { compares: left.map(isNot), isNegated: true };
}

function isResultOfKind<Kind extends OperationResult["kind"]>(
  result: OperationResult,
  kind: Kind,
): result is Extract<OperationResult, { readonly kind: Kind }> {
  return result.kind === kind;
}
