/**
 * Responses about keys that are more than the JSON of an operation: the bytes of a value, 304 for a
 * value that the client has, and a range as lines.
 *
 * @module
 */

import type { Caller, KvRecord } from "@raftkv/core/kv";
import { ApiError } from "@raftkv/core/api";
import { failsIfMatch, isUnchanged } from "./entity_tags.ts";
import { etagOf, httpHandler, replyExecuted, requestFields, type RouteHandler } from "./handler.ts";
import type { HttpRequest, HttpResponse } from "../listener/message.ts";
import type { KvService } from "../service/kv_service.ts";
import { ndjsonOf } from "../operations/ndjson.ts";
import { execute, type ServiceResponse } from "../operations/service_call.ts";
import {
  findCall,
  type FoundKey,
  get,
  keyResponse,
  range,
  rangeViewCall,
  toRead,
  wholeRange,
} from "../operations/read.ts";
import { acceptsType, replyBytes, replyUnchanged } from "./response.ts";
import { pacedStream } from "./paced_stream.ts";

/** Answers with a key as JSON or as its bytes, or with 304. */
export const keyHandler: RouteHandler =
  (service, schema, pathFields) => async (request, caller) => {
    const fields = await requestFields(request, schema, pathFields);
    const call = findCall(get.parse(fields), (found) => ({ found, form: formOf(request, found) }));
    const { result: { found, form }, served } = await execute(service, call, caller);
    const { record, revision } = found;
    if (form === "unchanged") {
      return replyUnchanged(service, { etag: etagOf(record.modRevision), revision, served });
    }
    if (form !== "bytes") return replyExecuted(service, { result: form, served });
    return replyBytes(service, record.value, { revision, served, headers: rawHeaders(record) });
  };

/**
 * Chooses the form of a response, and writes its JSON. That is part of the read, which is paced: responses
 * that waited for a later turn would each hold a copy of the value.
 */
function formOf(request: HttpRequest, found: FoundKey): "unchanged" | "bytes" | ServiceResponse {
  const { record } = found;
  const etag = etagOf(record.modRevision);
  if (failsIfMatch(request, etag)) {
    throw new ApiError("precondition_failed", `Its revision is ${record.modRevision}.`);
  }
  if (isUnchanged(request, etag)) return "unchanged";
  return acceptsType(request, "application/octet-stream") ? "bytes" : keyResponse(found);
}

/** Answers with a page of a range as JSON, or with the whole range as lines. */
export const rangeHandler: RouteHandler = (service) => {
  const page = httpHandler(service, range);
  return (request, caller) =>
    acceptsType(request, LINES) ? lines(service, request, caller) : page(request, caller);
};

async function lines(
  service: KvService,
  request: HttpRequest,
  caller: Caller,
): Promise<HttpResponse> {
  const query = wholeRange.parse(await requestFields(request, wholeRange));
  // A count is one line either way.
  if (query.countOnly === true) {
    return replyExecuted(service, await execute(service, wholeRange.call(query), caller));
  }
  const { result: view, served } = await execute(service, rangeViewCall(query), caller);
  const { revision } = view.range;
  const body = pacedStream(ndjsonOf(view), () => service.guard.check(caller, [toRead(view.range)]));
  return replyBytes(service, body, { revision, served, type: LINES });
}

const LINES = "application/x-ndjson";

function rawHeaders(record: KvRecord): Record<string, string> {
  return {
    etag: etagOf(record.modRevision),
    "raftkv-create-revision": `${record.createRevision}`,
    "raftkv-mod-revision": `${record.modRevision}`,
    "raftkv-version": `${record.version}`,
    "raftkv-encoding": record.encoding,
    ...(record.lease === undefined ? {} : { "raftkv-lease": `${record.lease}` }),
  };
}
