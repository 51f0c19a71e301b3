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
import type { HttpRequest, HttpResponse } from "./message.ts";
import type { KvService } from "../service/kv_service.ts";
import { ndjsonOf } from "../operations/ndjson.ts";
import { execute } from "../operations/service_call.ts";
import {
  findCall,
  get,
  keyResponse,
  range,
  rangeViewCall,
  toRead,
  wholeRange,
} from "../operations/read.ts";
import { acceptsType, replyBytes, replyUnchanged } from "./response.ts";
import { pacedStream } from "./paced_stream.ts";
import { scheduler } from "../scheduler.ts";

/** Answers with a key as JSON or as its bytes, or with 304. */
export const keyHandler: RouteHandler =
  (service, schema, pathFields) => async (request, caller) => {
    const fields = await requestFields(request, schema, pathFields);
    const { result: found, served } = await execute(service, findCall(get.parse(fields)), caller);
    const { record, revision } = found;
    const etag = etagOf(record.modRevision);
    if (failsIfMatch(request, etag)) {
      throw new ApiError("precondition_failed", `Its revision is ${record.modRevision}.`);
    }
    if (isUnchanged(request, etag)) {
      return replyUnchanged(service, { etag, revision, served });
    }
    if (!acceptsType(request, "application/octet-stream")) {
      if (record.value.length > ENCODED_AT_ONCE_BYTES) await scheduler.pause();
      return replyExecuted(service, { result: keyResponse(found), served });
    }
    return replyBytes(service, record.value, { revision, served, headers: rawHeaders(record) });
  };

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

const ENCODED_AT_ONCE_BYTES = 65_536;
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
