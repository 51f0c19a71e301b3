// Serves KV Connect requests by forwarding them to a cluster.

import {
  ByteBudget,
  type HttpRequest,
  type HttpResponse,
  SMALL_REQUEST_BYTES,
} from "@raftkv/server/listener";
import { ApiError, type FailureCode, FAILURES, type Outcome } from "@raftkv/core/api";
import { KvError, type KvErrorDetail } from "@raftkv/client";
import {
  checkDatabaseName,
  type DatabaseMetadata,
  type KvConnectClient,
} from "@raftkv/client/kv-connect";
import { lateFailureOf, type MessageCodec, SNAPSHOT_READ, WATCH } from "@raftkv/core/kv-connect";
import { reasonOf } from "../../failures.ts";
import type { ClientPool } from "./client_pool.ts";
import type { TokenRequirement } from "./token_requirement.ts";

const STOPPING_MESSAGE = "The proxy is stopping.";
/**
 * The total size of the large requests that the proxy holds at a time. It rejects further ones, and
 * their programs retry them.
 */
const PENDING_LARGE_REQUEST_BYTES_MAX = 33_554_432;

/** The request handler of `raftkv proxy`, which forwards KV Connect requests to the cluster. */
export class Forwarder {
  readonly #clients: ClientPool;
  readonly #onUnavailable: (reason: string) => void;
  readonly #requirement: TokenRequirement | null;
  readonly #pending = new Set<Promise<HttpResponse>>();
  /** Half of the limit, because a budget queues as many bytes as it admits. */
  readonly #budget = new ByteBudget(PENDING_LARGE_REQUEST_BYTES_MAX / 2);
  #isClosing = false;

  /**
   * @param onUnavailable Receives the reason of a timeout, and of a failure that the program cannot be told.
   * @param requirement Null if only this machine can reach the proxy.
   */
  constructor(
    clients: ClientPool,
    onUnavailable: (reason: string) => void,
    requirement: TokenRequirement | null = null,
  ) {
    this.#requirement = requirement;
    this.#clients = clients;
    this.#onUnavailable = onUnavailable;
  }

  /** Returns the response to a request; never rejects. */
  async handle(request: HttpRequest): Promise<HttpResponse> {
    if (this.#isClosing) return failureResponse(new ApiError("stopping", STOPPING_MESSAGE));
    if (request.path === "/livez") return textResponse(200, "ok\n");
    const route = parseRoute(request);
    if (route instanceof ApiError) return failureResponse(route);
    const forward = () => this.#forward(route, request);
    const { length } = request.body;
    const response = length > SMALL_REQUEST_BYTES ? this.#budget.hold(length, forward) : forward();
    this.#pending.add(response);
    try {
      return await response;
    } catch (error) {
      const failure = this.#failureToSend(error, "not_applied");
      if (failure.code === "timeout") this.#onUnavailable(failure.message);
      return failureResponse(failure);
    } finally {
      this.#pending.delete(response);
    }
  }

  /**
   * Refuses new requests, waits up to `drainMsMax` for the current ones, and ends the watches. A
   * request that takes longer gets an error response rather than a broken connection, after which
   * its program would send it again.
   */
  async close(drainMsMax: number): Promise<void> {
    this.#isClosing = true;
    const timer = setTimeout(() => this.#clients.close(), drainMsMax);
    await Promise.allSettled(this.#pending);
    clearTimeout(timer);
    await this.#clients.close();
  }

  async #forward(
    route: KvConnectTargetAndToken,
    { body, headers, sendHead, awaitRoom }: HttpRequest,
  ): Promise<HttpResponse> {
    const { operation, database, token } = route;
    // Copy the body, because retries may outlast the listener's buffer.
    const message = new Uint8Array(body);
    if (this.#requirement !== null) {
      await this.#requirement.check({ token, host: headers.get("host") ?? null });
    }
    if (operation === "watch") return okResponse("octet-stream", await this.#watch(route, message));
    using held = this.#clients.acquire(token);
    switch (operation) {
      case "snapshot_read":
        if (decodeOrNull(SNAPSHOT_READ, message)?.ranges?.some(({ limit = 0 }) => limit > 10)) {
          await awaitRoom?.();
        }
        return okResponse("x-protobuf", await held.client.read(database, message));
      case "atomic_write":
        return await this.#write(held.client, { database, message, sendHead });
      case "metadata": {
        const metadata = await held.client.metadata(database, message);
        return okResponse(
          "json",
          JSON.stringify(withProxyUrls(metadata, `http://${headers.get("host")}/deno/${database}`)),
        );
      }
    }
  }

  /**
   * Forwards a write. The proxy first sends the response headers to the program, so that the
   * program does not repeat the write after a broken connection.
   */
  async #write(
    client: KvConnectClient,
    { database, message, sendHead }: {
      readonly database: string;
      readonly message: Uint8Array;
      readonly sendHead: HttpRequest["sendHead"];
    },
  ): Promise<HttpResponse> {
    const isHeadFirst = sendHead !== undefined;
    if (isHeadFirst) {
      await client.dryRun(database, message);
      await sendHead(okResponse("x-protobuf", null));
    }
    try {
      return okResponse("x-protobuf", await client.write(database, message));
    } catch (error) {
      const failure = this.#failureToSend(error, "unknown");
      if (isHeadFirst || failure.code === "timeout") this.#onUnavailable(failure.message);
      return isHeadFirst
        ? okResponse("x-protobuf", lateFailureOf(failure.outcome))
        : failureResponse(failure);
    }
  }

  /** Waits for the first frame, so that a refusal of the node becomes the status of the response. */
  async #watch(
    route: KvConnectTargetAndToken,
    message: Uint8Array,
  ): Promise<ReadableStream<Uint8Array>> {
    const cancelled = new AbortController();
    const frames = this.#frames(route, message, cancelled.signal);
    const first = await frames.next();
    return new ReadableStream({
      start: (controller) => first.done ? controller.close() : controller.enqueue(first.value),
      async pull(controller) {
        // On an error, just end the stream. The program reopens the watch, and gets the error then.
        const frame = await frames.next().then(({ value }) => value, () => undefined);
        if (cancelled.signal.aborted) return;
        if (frame === undefined) controller.close();
        else controller.enqueue(frame);
      },
      async cancel() {
        cancelled.abort();
        await frames.return(undefined);
      },
    });
  }

  async *#frames(
    { database, token }: KvConnectTargetAndToken,
    message: Uint8Array,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, undefined> {
    using held = this.#clients.acquire(token);
    const keepsAll = decodeOrNull(WATCH, message)?.after !== undefined;
    let hasBegun = false;
    const messageOf = () => {
      if (keepsAll && hasBegun) {
        throw new Error("Only the program knows where its prefix watch continues");
      }
      return message;
    };
    for await (
      const output of held.client.watch(database, messageOf, { signals: [signal], keepsAll })
    ) {
      hasBegun = true;
      const frame = new Uint8Array(4 + output.length);
      new DataView(frame.buffer).setUint32(0, output.length, true);
      frame.set(output, 4);
      yield frame;
    }
  }

  /**
   * Converts a thrown error into the failure to send. `outcome` is used for errors that carry none,
   * as when a request is interrupted.
   */
  #failureToSend(error: unknown, outcome: Outcome): Failure {
    if (error instanceof KvError || error instanceof ApiError) return error;
    return this.#isClosing
      ? new ApiError("stopping", STOPPING_MESSAGE, outcome)
      : new ApiError("internal", reasonOf(error), outcome);
  }
}

/** Decodes a message. Returns null if it is malformed, in which case the node will report why. */
function decodeOrNull<Message>(codec: MessageCodec<Message>, bytes: Uint8Array): Message | null {
  try {
    return codec.decode(bytes);
  } catch {
    return null;
  }
}

function okResponse(subtype: string, body: HttpResponse["body"]): HttpResponse {
  return { status: 200, headers: { "content-type": `application/${subtype}` }, body };
}

/**
 * Points the absolute endpoint URLs of KV Connect version 1 at the proxy. Otherwise the program
 * would bypass it.
 */
function withProxyUrls(metadata: DatabaseMetadata, url: string): DatabaseMetadata {
  const endpoints = metadata.endpoints.map((each) =>
    URL.canParse(each.url) ? { ...each, url } : each
  );
  return { ...metadata, endpoints };
}

/** The database and operation that a request addresses, and the token that it carries. */
interface KvConnectTargetAndToken {
  readonly database: string;
  readonly operation: "metadata" | "snapshot_read" | "atomic_write" | "watch";
  readonly token: string | undefined;
}

const KV_CONNECT_PATH_PATTERN =
  /^(?:\/deno\/([^/]+)(?:\/(snapshot_read|atomic_write|watch))?)?\/?$/;

/** Returns the route of a request, or the reason why it has none. */
function parseRoute(
  { method, path, headers, failure }: HttpRequest,
): KvConnectTargetAndToken | ApiError {
  if (failure !== null) return failure;
  const [matched, database = "default", operation = "metadata"] =
    KV_CONNECT_PATH_PATTERN.exec(path) ?? [];
  if (matched === undefined || method !== "POST") {
    return new ApiError("route_not_found", "This proxy serves Deno.openKv at / and /deno/NAME.");
  }
  try {
    checkDatabaseName(database);
  } catch (error) {
    return new ApiError("invalid_argument", reasonOf(error));
  }
  const [, token] = /^Bearer +([!-~]+)$/i.exec(headers.get("authorization") ?? "") ?? [];
  return { database, operation: operation as KvConnectTargetAndToken["operation"], token };
}

/** A failure of the proxy or of a node. */
interface Failure extends KvErrorDetail {
  readonly message: string;
}

/**
 * The HTTP status that replaces a 5xx status for an error that is not retryable, so that the
 * program does not retry.
 */
const HTTP_FAILED_DEPENDENCY = 424;

/**
 * Returns the plain-text response for a failure. KV Connect clients retry after any 5xx status, so
 * only a request that certainly had no effect may get one.
 */
export function failureResponse({ code, message, retryable, outcome }: Failure): HttpResponse {
  if (outcome === "unknown") {
    return textResponse(409, `The write may have been applied: ${message}`);
  }
  if (retryable) return textResponse(503, message);
  const status = code in FAILURES ? FAILURES[code as FailureCode].status : HTTP_FAILED_DEPENDENCY;
  return textResponse(status < 500 ? status : HTTP_FAILED_DEPENDENCY, message);
}

/** Returns a response in plain text. */
function textResponse(status: number, body: string): HttpResponse {
  return { status, headers: { "content-type": "text/plain; charset=utf-8" }, body };
}
