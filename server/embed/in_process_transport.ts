// Carries the requests of a program to its own node, without a connection.

import type { Fetch, Timers } from "@raftkv/client";
import {
  type DirectChannel,
  directChannel,
  type DirectResponse,
  isDirectFailure,
  systemTimers,
  type WriteOrderingHook,
} from "@raftkv/client/direct";
import { type FailureBody, FAILURES } from "@raftkv/core/api";
import { SAME_TURN_RESPONSE_LENGTH_MAX, type StoreNode } from "@raftkv/server";
import { activeTraceHeaders } from "@raftkv/server/trace";
import { deferredTimers } from "./deferred_timers.ts";
import { describeNodeEnd, nodeEndedResponse } from "./ended_node.ts";
import type { FlagRewriter } from "./wording.ts";
import { WriteOrder } from "./write_order.ts";

/** The client options that connect a client to the node in the same process, without a socket. */
export interface InProcessClientOptions {
  readonly direct: DirectChannel;
  readonly inOrder: WriteOrderingHook;
  readonly alarms: Timers;
  readonly fetch: Fetch;
  readonly fetchOnce: Fetch;
}

/**
 * Returns the options that connect one client handle to its embedded node. Requests use direct
 * calls; one that the node declines there is sent to its Hono app instead.
 */
export function inProcessClientOptions(
  node: StoreNode,
  wording: FlagRewriter,
  timers: Timers = systemTimers,
): InProcessClientOptions {
  const alarms = deferredTimers(timers);
  const order = new WriteOrder(node.api.whenProposed!, alarms);
  const fetch = fetchHoldingWriteQueuePlace(order, inProcessFetch(node, wording));
  const direct = directChannel(async (request) => {
    const { idempotencyKey } = request.fields;
    const call = node.api.sendDirect!(request, { isOrdered: order.isFirst(idempotencyKey) });
    order.holdDuring(idempotencyKey, call);
    return rewordDirectResponse(await call, wording);
  });
  return { direct, inOrder: order.inOrder, alarms, fetch, fetchOnce: fetch };
}

/** Rewords the error in a direct response, so that it names the program's options. */
export function rewordDirectResponse(
  response: DirectResponse | null,
  wording: FlagRewriter,
): DirectResponse | null {
  if (response === null) return null;
  const { content, from } = response;
  if (!isDirectFailure(content) || !mayErrorMentionCliFlag(FAILURES[content.code].status)) {
    return response;
  }
  return { content: { ...content, message: wording.ofText(content.message) }, from };
}

/**
 * Wraps `fetch` so that a write keeps its place in `order` for as long as the node works on it,
 * even though the returned promise rejects as soon as the caller aborts.
 */
function fetchHoldingWriteQueuePlace(order: WriteOrder, fetch: Fetch): Fetch {
  return (url, init) => {
    const idempotencyKey = (init.headers as Record<string, string>)["idempotency-key"];
    const { signal } = init;
    if (idempotencyKey === undefined || !signal) return fetch(url, init);
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      signal.addEventListener("abort", () => reject(signal.reason));
      const call = fetch(url, init);
      order.holdDuring(idempotencyKey, call);
      call.then(resolve, reject);
    });
  };
}

/**
 * Returns a `fetch` that calls the embedded node directly. The client has no other node to try, so
 * once this node has ended, it gets a non-retryable failure that names the cause.
 */
export function inProcessFetch(node: StoreNode, wording: FlagRewriter): Fetch {
  let end: string | null = null;
  node.finished.then(() => end = describeNodeEnd(null), (error) => end = describeNodeEnd(error));
  return async (url, init) => {
    if (end !== null) return nodeEndedResponse(end, "not_applied");
    const request = new Request(url, init);
    for (const [name, value] of Object.entries(activeTraceHeaders())) {
      request.headers.set(name, value);
    }
    const response = await node.fetch(request);
    if (mayErrorMentionCliFlag(response.status)) {
      return await rewordErrorResponse(response, wording);
    }
    return request.url.includes("/snapshot_read")
      ? withYieldAfterLongBody(response, node)
      : response;
  };
}

/**
 * Delays the end of a long response body until the scheduler's slice is over, as direct calls do
 * (see `SAME_TURN_RESPONSE_LENGTH_MAX`). Only large reads of Deno KV take this path.
 */
function withYieldAfterLongBody(response: Response, { api }: StoreNode): Response {
  let sizeBytes = 0;
  const delay = new TransformStream<Uint8Array, Uint8Array>({
    transform(chunk, controller) {
      sizeBytes += chunk.length;
      controller.enqueue(chunk);
    },
    flush: () => sizeBytes > SAME_TURN_RESPONSE_LENGTH_MAX ? api.yieldToSockets!() : undefined,
  });
  return new Response(response.body?.pipeThrough(delay), response);
}

/**
 * Whether an error with this status may mention a command-line flag, and so needs rewording. A
 * missing key (404) or a failed condition (412) is frequent, and mentions none.
 */
function mayErrorMentionCliFlag(status: number): boolean {
  return status >= 400 && status !== 404 && status !== 412;
}

async function rewordErrorResponse(response: Response, wording: FlagRewriter): Promise<Response> {
  const { status, headers } = response;
  if (!headers.get("content-type")?.startsWith("application/json")) return response;
  const body: Partial<FailureBody> = await response.clone().json();
  if (body.error === undefined) return response;
  const error = { ...body.error, message: wording.ofText(body.error.message) };
  return Response.json({ ...body, error }, { status, headers });
}
