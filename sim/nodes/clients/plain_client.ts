// A program that speaks plain HTTP to one node, as `curl` does: without idempotency keys or retries.

import type { StoredEntry } from "@raftkv/client";
import type { FailureBody } from "@raftkv/core/api";
import { HttpClient } from "../world/fetch.ts";
import { entryOf } from "./native_client.ts";
import {
  type Consistency,
  type Entry,
  Failure,
  noResponse,
  type Program,
  type StoreClient,
  type WatchMessage,
  withDeadline,
} from "./store_client.ts";

interface WatchLine {
  readonly type: string;
  readonly revision: number;
  readonly events?: readonly { readonly kv: StoredEntry }[];
}

/** The client of the first endpoint of a program. */
export class PlainClient implements StoreClient {
  readonly name = "plain HTTP";
  readonly keyspace = "keys";
  readonly isPlain = true;
  readonly #program: Program;
  readonly #http: HttpClient;

  constructor(program: Program) {
    this.#program = program;
    this.#http = new HttpClient(program.network, program.process, "pooled");
  }

  /** Sends a request, and returns the JSON of its response. */
  request<T>(method: string, target: string, body?: unknown): Promise<T> {
    const timeout = `${target.includes("?") ? "&" : "?"}timeout=${this.#program.timeoutMs}ms`;
    return withDeadline(this.#program, async (signal) => {
      const { token } = this.#program;
      const headers: HeadersInit = token === undefined ? {} : { authorization: `Bearer ${token}` };
      const init = { method, headers, signal, body: JSON.stringify(body) ?? null };
      return await (await this.#send(target + timeout, init)).json() as T;
    });
  }

  async put(key: string, value: number | string): Promise<number> {
    return (await this.request<{ revision: number }>("PUT", `/v1/kv/${key}`, { value })).revision;
  }

  async get(key: string): Promise<Entry | null> {
    try {
      return entryOf(await this.request<StoredEntry>("GET", `/v1/kv/${key}`));
    } catch (error) {
      if (error instanceof Failure && error.code === "key_not_found") return null;
      throw error;
    }
  }

  count(prefix: string, consistency: Consistency): Promise<{ count: number; revision: number }> {
    return this.request("GET", `/v1/kv?prefix=${prefix}&countOnly=true&consistency=${consistency}`);
  }

  async *watch(prefix: string, signal: AbortSignal): AsyncGenerator<WatchMessage> {
    const headers = { accept: "application/x-ndjson" };
    const response = await this.#send(`/v1/watch?prefix=${prefix}`, { headers, signal });
    let hasStarted = false;
    for await (const { type, revision, events = [] } of linesOf<WatchLine>(response)) {
      if (type === "bookmark" && !hasStarted) yield { kind: "start", revision };
      for (const { kv } of events) yield { kind: "put", key: kv.key, revision };
      hasStarted = true;
    }
  }

  async #send(target: string, init: RequestInit): Promise<Response> {
    const response = await this.#http.fetch(this.#program.endpoints[0] + target, init)
      .catch((error) => Promise.reject(noResponse(error)));
    if (response.ok) return response;
    throw new Failure((await response.json() as FailureBody).error);
  }
}

async function* linesOf<T>({ body }: Response): AsyncGenerator<T> {
  let rest = "";
  try {
    for await (const bytes of body!) {
      const lines = (rest + new TextDecoder().decode(bytes)).split("\n");
      rest = lines.pop()!;
      for (const line of lines) if (line !== "") yield JSON.parse(line) as T;
    }
  } catch (error) {
    throw error instanceof SyntaxError ? error : noResponse(error);
  }
}
