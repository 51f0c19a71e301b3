// Carries the requests of a program to its own node, without a connection.

import type { Fetch, Timers } from "@raftkv/client";
import {
  type DirectChannel,
  directChannel,
  type InOrder,
  systemTimers,
} from "@raftkv/client/direct/internal";
import { type FailureBody, FAILURES } from "@raftkv/core/api";
import {
  activeTraceHeaders,
  SHORT_RESPONSE_LENGTH_MAX,
  type StoreNode,
} from "@raftkv/server/embedded/internal";
import { deferredTimers } from "./deferred_timers.ts";
import type { Wording } from "./wording.ts";
import { WriteOrder } from "./write_order.ts";

/** The options with which a node's own client reaches it. */
export interface OwnTransport {
  readonly direct: DirectChannel;
  readonly inOrder: InOrder;
  readonly alarms: Timers;
  readonly fetch: Fetch;
  readonly fetchOnce: Fetch;
}

/** Returns the options for one handle. A request that the node declines directly goes to its Hono app. */
export function ownTransport(
  node: StoreNode,
  wording: Wording,
  timers: Timers = systemTimers,
): OwnTransport {
  const alarms = deferredTimers(timers);
  const order = new WriteOrder(node.api.whenProposed!, alarms);
  const fetch = inOrderOf(order, ownFetch(node, wording));
  const direct = directChannel(async (request) => {
    const { idempotencyKey } = request.fields;
    const call = node.api.sendDirect!(request, { isOrdered: order.isFirst(idempotencyKey) });
    order.holdDuring(idempotencyKey, call);
    const response = await call;
    if (response === null || typeof response.content === "string") return response;
    const { content, from } = response;
    if (!hasAdvice(FAILURES[content.code].status)) return response;
    return { content: { ...content, message: wording.ofText(content.message) }, from };
  });
  return { direct, inOrder: order.inOrder, alarms, fetch, fetchOnce: fetch };
}

/** Returns a `fetch` whose writes keep their place while the node works on them, but reject on an abort. */
function inOrderOf(order: WriteOrder, fetch: Fetch): Fetch {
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
 * Returns the `fetch` of a node's own client. That client has no other node to turn to, so it gets a
 * final failure with the cause once the node has ended.
 */
function ownFetch(node: StoreNode, wording: Wording): Fetch {
  let end: string | null = null;
  node.finished.then(
    () => end = "The node is closed",
    (error) => end = `The node has ended: ${error instanceof Error ? error.message : error}`,
  );
  return async (url, init) => {
    if (end !== null) return endedResponse(end);
    const request = new Request(url, init);
    for (const [name, value] of Object.entries(activeTraceHeaders())) {
      request.headers.set(name, value);
    }
    const response = await node.fetch(request);
    if (hasAdvice(response.status)) return await reworded(response, wording);
    return request.url.includes("/snapshot_read") ? endingOutsideSlice(response, node) : response;
  };
}

/** Delays the end of a long body, as the direct calls do. Only Deno KV's large reads take this way. */
function endingOutsideSlice(response: Response, { api }: StoreNode): Response {
  let sizeBytes = 0;
  const delay = new TransformStream<Uint8Array, Uint8Array>({
    transform(piece, controller) {
      sizeBytes += piece.length;
      controller.enqueue(piece);
    },
    flush: () => sizeBytes > SHORT_RESPONSE_LENGTH_MAX ? api.takeBreak!() : undefined,
  });
  return new Response(response.body?.pipeThrough(delay), response);
}

function endedResponse(message: string): Response {
  const body: FailureBody = {
    error: { code: "stopping", message, retryable: false, outcome: "not_applied" },
  };
  return Response.json(body, { status: 503 });
}

/** Whether a response may name a flag. A missing key or a failed condition is frequent, and names none. */
function hasAdvice(status: number): boolean {
  return status >= 400 && status !== 404 && status !== 412;
}

async function reworded(response: Response, wording: Wording): Promise<Response> {
  const { status, headers } = response;
  if (!headers.get("content-type")?.startsWith("application/json")) return response;
  const body: Partial<FailureBody> = await response.clone().json();
  if (body.error === undefined) return response;
  const error = { ...body.error, message: wording.ofText(body.error.message) };
  return Response.json({ ...body, error }, { status, headers });
}
