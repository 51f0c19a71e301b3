// Reads of one key or a range, at the present or a past revision.

import { LIMITS } from "@raftkv/core";
import { ApiError, CompactedFailure } from "@raftkv/core/api";
import { ByteSlab } from "@raftkv/core/codec";
import type {
  Key,
  KeyRange,
  KvReader,
  KvRecord,
  KvView,
  Permission,
  RangeRequest,
} from "@raftkv/core/kv";
import { entryObjectOf, keyResponseJson, listJson, listJsonParts } from "../json/kv_json.ts";
import type { ReadConsistency, Services, ServingNode } from "../service/services.ts";
import { countAtRevision, type RangeInImmutableView, readRecordBatches } from "./ndjson.ts";
import { encodePageCursor, requirePageCursorOfList } from "./page_cursor.ts";
import { finishTextIfOneStep } from "../json/chunked_text.ts";
import type { ReadCall, ServiceResponse } from "../service/calls/service_call.ts";
import {
  CALL_FIELDS,
  callOptionsOf,
  consistency,
  enumSchema,
  integerSchema,
  key,
  maxStaleness,
  minRevision,
  revision,
  strictBooleanSchema,
  textSchema,
} from "./fields.ts";
import { parseKeyRange, RANGE_FIELDS } from "./keys.ts";
import { type ParsedFields, storeOperation } from "./operation.ts";
import type { Scheduler } from "../scheduler.ts";
import { runSteps, waitingFor } from "../steps.ts";

/** The consistency and timeout of a read. */
export type ReadFields = Partial<ParsedFields<typeof READ_FIELDS>>;

/** The fields that the reads of keys and leases share. */
export const READ_FIELDS = { consistency, maxStaleness, minRevision, ...CALL_FIELDS };

/**
 * Creates the call for a read of the store, with the consistency and timeout in `fields`.
 *
 * @throws {ApiError} `invalid_argument`
 */
export function readCall<Result>(
  fields: ReadFields,
  needs: Permission,
  respond: ReadCall<Result>["respond"],
): ReadCall<Result> {
  const { timeoutMs, explain } = callOptionsOf(fields);
  return {
    kind: "read",
    needs,
    freshness: parseReadConsistency(fields),
    timeoutMs,
    explain,
    respond,
  };
}

/** Returns the permission to read a range. */
export function rangeReadPermission(range: KeyRange): Permission {
  return { kind: "range", mode: "read", range };
}

function parseReadConsistency(fields: ReadFields): ReadConsistency {
  const { consistency = "linearizable", maxStaleness: maxStalenessMs, minRevision } = fields;
  if (maxStalenessMs !== undefined && consistency !== "stale") {
    throw new ApiError("invalid_argument", "maxStaleness requires consistency=stale.");
  }
  return {
    consistency,
    ...(maxStalenessMs === undefined ? {} : { maxStalenessMs }),
    ...(minRevision === undefined ? {} : { minRevision }),
  };
}

/** The key and revision to read. */
export interface GetRequest extends ReadFields {
  readonly key: Key;
  readonly revision?: number | undefined;
}

/** The record of a key that a read has found. */
export interface FoundKey {
  readonly record: KvRecord;
  /** The revision at which it was read. */
  readonly revision: number;
}

/** Reads a key. */
export const get = storeOperation("get", {
  fields: { key, revision, ...READ_FIELDS },
  failures: ["key_not_found", "compacted", "future_revision"],
  call: (request, { isDirect }) => keyReadCall(request, isDirect ? directKeyResponse : keyResponse),
});

/**
 * Creates the call that reads one key. `respond` turns the record into the result, which need not
 * be JSON.
 */
export function keyReadCall<Result>(
  request: GetRequest,
  respond: (found: FoundKey, reader: KvReader) => Result,
): ReadCall<Result> {
  const needs = { kind: "key", mode: "read", key: request.key } as const;
  return readCall(request, needs, (reader) => respond(findKey(reader, request), reader));
}

/** Creates the JSON response for a key. */
export function keyResponse({ record, revision }: FoundKey): ServiceResponse {
  const { modRevision } = record;
  return {
    json: keyResponseJson(record, revision),
    valueBytes: record.value.length,
    revision,
    modRevision,
  };
}

function directKeyResponse({ record, revision }: FoundKey): ServiceResponse {
  const entries = entryObjectOf(record);
  entries.revision = revision;
  return { json: "", direct: { entries }, revision };
}

/** Opens a view in which a read at `revision` can be repeated. Null if the store no longer has it. */
export function viewWithRevision(reader: KvReader, revision: number): KvView | null {
  return reader.restoring === null && revision >= reader.compactRevision ? reader.view() : null;
}

/** The allocator for the copies of values that reads hold until their responses are written. */
const valueSlab = new ByteSlab();

function findKey(reader: KvReader, request: GetRequest): FoundKey {
  const revision = requireReadableRevision(reader, request.revision);
  const record = reader.get(request.key, revision, valueSlab);
  if (record === undefined) throw new ApiError("key_not_found");
  return { record, revision };
}

const LIST_FIELDS = {
  ...RANGE_FIELDS,
  revision,
  order: enumSchema(["asc", "desc"]).optional().meta({
    description: "The order of the keys, by their bytes.",
  }),
  keysOnly: strictBooleanSchema.optional().meta({ description: "Whether to omit the values." }),
  countOnly: strictBooleanSchema.optional().meta({
    description: "Whether to return only the number of keys.",
  }),
  cursor: textSchema.optional().meta({
    description: "The `cursor` of the previous page of the same range.",
  }),
  ...READ_FIELDS,
};

/** The range to list, and the form of the list. */
export type ListRequest = ParsedFields<typeof LIST_FIELDS & { limit: typeof limit }>;

/** The size of a page. */
export const limit = integerSchema(1, LIMITS.listItemsMax).optional().meta({
  description: "The maximum number of items in the page, from 1 to 1,000; by default 100.",
});

/** Reads a page of a range. */
export const range = storeOperation("range", {
  fields: { ...LIST_FIELDS, limit },
  failures: ["invalid_cursor", "compacted", "future_revision"],
  call: (request, services) => {
    const listed = parseList(request, LIMITS.listItemsDefault);
    return readCall(
      request,
      rangeReadPermission(listed.range),
      (reader) => listPageResponse(reader, listed, services),
    );
  },
});

/** Reads a range of any size, for responses that are streamed. */
export const unlimitedRangeOperation = storeOperation("range", {
  fields: { ...LIST_FIELDS, limit: integerSchema(1).optional() },
  call: (request, services) => range.call(request, services),
});

/**
 * Creates the call that opens a view of a range of any size. The caller streams it, and disposes of it.
 */
export function rangeViewCall(request: ListRequest): ReadCall<RangeInImmutableView> {
  const { requested, range } = parseList(request, Number.MAX_SAFE_INTEGER);
  return readCall(request, rangeReadPermission(range), (reader) => {
    const revision = requireReadableRevision(reader, requested);
    return { view: reader.view(), range: { ...range, revision } };
  });
}

type ListRangeRequest = RangeRequest & { readonly descending: boolean; readonly keysOnly: boolean };

/**
 * A parsed list request. `requested` is undefined if neither the request nor its cursor has a
 * revision, which means the current one.
 */
interface ParsedListRequest {
  readonly requested: number | undefined;
  readonly range: ListRangeRequest;
  readonly countOnly: boolean;
}

function parseList(request: ListRequest, limitDefault: number): ParsedListRequest {
  const { start, end } = parseKeyRange(request);
  const { revision, cursor, limit = limitDefault } = request;
  const descending = request.order === "desc";
  const position = cursor === undefined
    ? null
    : requirePageCursorOfList(cursor, { start, end, descending });
  if (position !== null && revision !== undefined && position.revision !== revision) {
    throw new ApiError("invalid_cursor", "The cursor belongs to another revision.");
  }
  const range: ListRangeRequest = {
    start,
    end,
    descending,
    keysOnly: request.keysOnly === true,
    limit,
    bytesMax: LIMITS.listBytesMax,
    ...(position === null ? {} : { after: position.last }),
  };
  return {
    requested: position?.revision ?? revision,
    range,
    countOnly: request.countOnly === true,
  };
}

function listPageResponse(
  reader: KvReader,
  { requested, range, countOnly }: ParsedListRequest,
  { service: { host: { scheduler } }, isDirect }: Services<ServingNode>,
) {
  const revision = requireReadableRevision(reader, requested);
  const request = { ...range, revision };
  if (countOnly) return countResponse(reader, request, scheduler);
  const { records, next } = reader.range(isDirect ? { ...request, asViews: true } : request);
  const cursor = next === null ? null : encodePageCursor({ ...request, last: next });
  const page = { cursor, revision, keysOnly: range.keysOnly };
  if (isDirect) {
    const items = records.map((record) => entryObjectOf(record, page));
    return { json: "", direct: { entries: { items, cursor, revision } }, revision };
  }
  const json = finishTextIfOneStep(listJson(records, page));
  if (typeof json === "string") return { json, revision };
  const again = { ...request, limit: records.length };
  return { json, openParts: listPartsOpener(reader, again, page), revision };
}

/** It is a separate function, so that the result keeps no record in memory. */
function listPartsOpener(
  reader: KvReader,
  range: RangeInImmutableView["range"],
  page: Parameters<typeof listJsonParts>[1],
): NonNullable<ServiceResponse["openParts"]> {
  return () => {
    const view = viewWithRevision(reader, range.revision);
    return view && { view, parts: listJsonParts(readRecordBatches({ view, range }), page) };
  };
}

async function countResponse(
  reader: KvReader,
  range: RangeRequest & { readonly revision: number },
  scheduler: Scheduler,
): Promise<ServiceResponse> {
  const { revision } = range;
  using view = revision === reader.revision ? null : reader.view();
  const count = view === null
    ? reader.count(range)
    : await runSteps(waitingFor(view, countAtRevision({ view, range })), { scheduler });
  return { json: `{"count":${count},"revision":${revision}}`, revision };
}

/**
 * Returns the revision to read: the requested or the present one.
 *
 * @throws {ApiError} `compacted` or `future_revision`
 */
export function requireReadableRevision(
  reader: Pick<KvReader, "revision" | "compactRevision">,
  requested: number | undefined,
): number {
  const { revision, compactRevision } = reader;
  if (requested === undefined) return revision;
  if (requested > revision) {
    const message = `The store is at revision ${revision}, and has not reached ${requested}.`;
    throw new ApiError("future_revision", message);
  }
  if (requested < compactRevision) throw new CompactedFailure(compactRevision);
  return requested;
}
