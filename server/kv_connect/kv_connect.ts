/**
 * The routes of KV Connect, the protocol of `Deno.openKv(url)`. docs/deno-kv.md describes them.
 *
 * @module
 */

import { ApiError, FAILURES } from "@raftkv/core/api";
import { DecodeError } from "@raftkv/core/codec";
import type { AtomicWriteCommand, Caller } from "@raftkv/core/kv";
import {
  ATOMIC_WRITE,
  ATOMIC_WRITE_OUTPUT,
  type AtomicWrite,
  isRepeatable,
  lateFailureOf,
  type MessageCodec,
  SNAPSHOT_READ,
  WATCH,
} from "@raftkv/core/kv-connect";
import type * as z from "zod";
import { failureOf } from "../operations/error_response.ts";
import { observed } from "../http/app.ts";
import type { HttpRequest, HttpResponse } from "../listener/message.ts";
import { parseQuery } from "../http/query.ts";
import { acceptsType, replyBytes, replyFailure } from "../http/response.ts";
import type { Router } from "../http/router.ts";
import { duration } from "../operations/fields.ts";
import { idempotencyKey } from "../operations/idempotency_key.ts";
import { AtomicWrites } from "./atomic_writes.ts";
import type { DatabaseCall, DatabaseHost } from "./call.ts";
import { Database } from "./database.ts";
import { metadataOf } from "./metadata.ts";
import { rangesOf, snapshotRead, type WantedRange } from "./snapshot_read.ts";
import { Watches } from "./watches.ts";
import { commandOf } from "./write_command.ts";
import { Pace, type Steps } from "./pace.ts";

/** Returns a request that opens a node's bare URL as one for the database `default`, and any other as it is. */
export function withDefaultDatabase(request: HttpRequest): HttpRequest {
  const opens = request.path === "/" && request.method === "POST" &&
    request.headers.has("authorization");
  return opens ? { ...request, path: "/deno/default" } : request;
}

/** The paths below a database. */
export const DATABASE_PATHS = [
  "",
  "/",
  "/snapshot_read",
  "/atomic_write",
  "/dry_run",
  "/watch",
] as const;

type DatabaseHandler = (call: DatabaseCall, request: HttpRequest) => Promise<HttpResponse>;

/** The databases of Deno KV on one node. */
export class KvConnect {
  readonly writes: AtomicWrites;
  readonly watches: Watches;
  readonly #host: DatabaseHost;
  /** The databases of recent requests. */
  readonly #databases = new Map<string, Database>();

  /** Adds the routes to a router. */
  constructor(router: Router, host: DatabaseHost) {
    this.#host = host;
    this.writes = new AtomicWrites(host);
    this.watches = new Watches(host);
    const { service } = host;
    const metadata: DatabaseHandler = async (call, request) =>
      replyBytes(service, await metadataOf(call, request), { type: "application/json" });
    const handlers: Record<typeof DATABASE_PATHS[number], DatabaseHandler> = {
      "": metadata,
      "/": metadata,
      "/snapshot_read": async (call, { body }) => {
        const wanted = await call.pace.run(translateRead(call, body));
        return replyBytes(service, await snapshotRead(call, wanted), PROTOBUF);
      },
      [WRITE_PATH]: (call, request) => this.#write(call, request),
      "/dry_run": async (call, { body }) => {
        const { command } = await call.pace.run(translateWrite(call, body));
        await this.writes.dryRun(call, command);
        return replyBytes(service, "", PROTOBUF);
      },
      "/watch": async (call, { body }) => {
        const watch = await call.pace.run(parse(WATCH, body));
        return replyBytes(service, await this.watches.open(call, watch), { isEndless: true });
      },
    };
    for (const [path, handle] of Object.entries(handlers)) {
      router.serve(`/deno/:id${path}`, {
        POST: observed((request, caller) => handle(this.#callOf(request, caller), request), {
          service,
          route: service.monitor.route("POST", `/deno/{database}${path}`),
          onError: (thrown, request) => this.#failure(thrown, request),
        }),
      });
    }
  }

  #callOf({ path, query, headers, awaitRoom }: HttpRequest, caller: Caller): DatabaseCall {
    const name = path.split("/")[2]!;
    let database = this.#databases.get(name);
    if (database === undefined) {
      if (this.#databases.size === DATABASES_MAX) this.#databases.clear();
      this.#databases.set(name, database = new Database(name, this.#host.service.clusterId));
    }
    const version = headers.get("x-denokv-version") ?? "3";
    if (version !== "2" && version !== "3") throw invalid("The x-denokv-version is 2 or 3");
    const id = headers.get("x-denokv-database-id") ?? headers.get("x-transaction-domain-id");
    if (id !== undefined && id !== database.id) {
      throw invalid("This is not the database that the client has opened: open it again");
    }
    let timeoutMs = path.endsWith(WRITE_PATH) ? WRITE_MS : READ_MS;
    parseQuery(
      query,
      PARAMETERS,
      (_, value) => timeoutMs = fieldOf("timeout", duration.safeParse(value)),
    );
    return { host: this.#host, database, caller, timeoutMs, awaitRoom, pace: new Pace() };
  }

  async #write(call: DatabaseCall, request: HttpRequest): Promise<HttpResponse> {
    const { service } = this.#host;
    const { write, command } = await call.pace.run(translateWrite(call, request.body));
    const key = request.headers.get("idempotency-key");
    const once = key === undefined
      ? key
      : fieldOf("Idempotency-Key", idempotencyKey.safeParse(key));
    let isHeadSent = false;
    const sendHead = request.sendHead === undefined || once !== undefined || isRepeatable(write)
      ? undefined
      : () => {
        isHeadSent = true;
        return request.sendHead!({ status: 200, headers: { "content-type": PROTOBUF.type } });
      };
    try {
      const output = await this.writes.write(
        call,
        once === undefined ? command : { ...command, once },
        { sendHead },
      );
      return replyBytes(service, ATOMIC_WRITE_OUTPUT.encode(output), PROTOBUF);
    } catch (thrown) {
      const response = this.#failure(thrown, request);
      return isHeadSent
        ? { ...response, body: lateFailureOf(failureOf(thrown).outcome) }
        : response;
    }
  }

  /** Returns a failure as text. Clients repeat a request after any 5xx, without end. */
  #failure(thrown: unknown, request: HttpRequest): HttpResponse {
    const failure = failureOf(thrown);
    const { code, message, outcome } = failure;
    if (code === "internal") this.#host.onInternalError(thrown);
    const response = replyFailure(this.#host.service, failure);
    if (acceptsType(request, "application/json", { usual: "text/plain" })) return response;
    const headers = { ...response.headers, "content-type": "text/plain; charset=utf-8" };
    return outcome === "unknown" && request.path.endsWith(WRITE_PATH)
      ? { status: 409, headers, body: `The write may or may not have been applied. ${message}` }
      : { status: STATUSES[FAILURES[code].status] ?? 400, headers, body: message };
  }
}

function* translateRead(call: DatabaseCall, body: Uint8Array): Steps<readonly WantedRange[]> {
  return yield* rangesOf(call, yield* parse(SNAPSHOT_READ, body));
}

function* translateWrite(
  { database }: DatabaseCall,
  body: Uint8Array,
): Steps<{ readonly write: AtomicWrite; readonly command: AtomicWriteCommand }> {
  const write = yield* parse(ATOMIC_WRITE, body);
  return { write, command: yield* commandOf(database, write) };
}

function* parse<Message>(codec: MessageCodec<Message>, body: Uint8Array): Steps<Message> {
  yield body.length;
  try {
    return codec.decode(body);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new ApiError("invalid_body", `The body is no valid request: ${error.reason}.`);
  }
}

function fieldOf<Value>(name: string, parsed: z.ZodSafeParseResult<Value>): Value {
  if (parsed.success) return parsed.data;
  throw invalid(`The ${name} ${parsed.error.issues[0]?.message}`);
}

function invalid(reason: string): ApiError {
  return new ApiError("invalid_argument", `${reason}.`);
}

/** The status for clients of KV Connect by that of the failure, unless it is 400. */
const STATUSES: Readonly<Record<number, number>> = { 401: 401, 403: 403, 429: 503, 503: 503 };
const PROTOBUF = { type: "application/x-protobuf" };
const PARAMETERS = { has: (name: string) => name === "timeout", names: () => ["timeout"] };
const WRITE_PATH = "/atomic_write";
const DATABASES_MAX = 1_024;
/** The default time limits. A client repeats a read, but an unknown outcome of a write is its program's problem. */
const [READ_MS, WRITE_MS] = [5_000, 30_000];
