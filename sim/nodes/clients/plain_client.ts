// A minimal client of the HTTP API, for the workloads and the simulated operator. Like `curl`, it
// talks to one node, without idempotency keys or retries. The caller therefore sees exactly what
// that node responds.

import type { Fetch, StoredEntry, Timers } from "@raftkv/client";
import type { FailureBody } from "@raftkv/core/api";
import { HttpClient } from "../world/fetch.ts";
import { entryOf } from "./native_client.ts";
import {
  type ClientProgram,
  type Consistency,
  type Entry,
  Failure,
  type KeyCountAtRevision,
  noResponseFailure,
  type StoreClient,
  timersOf,
  type WatchMessage,
  withAbortAfterTimeoutGrace,
} from "./store_client.ts";

interface WatchLine {
  readonly type: string;
  readonly revision: number;
  readonly events?: readonly { readonly kv: StoredEntry }[];
}

/** The URL of the node, and the token, timeout, timers and `fetch` that the client uses. */
interface PlainClientOptions extends Pick<ClientProgram, "token" | "timeoutMs"> {
  readonly url: string;
  readonly timers: Timers;
  readonly send: Fetch;
}

/** Returns a client of the node at the first endpoint of a simulated program. */
export function plainClientOf(
  { network, process, endpoints, ...options }: ClientProgram,
): PlainClient {
  const { fetch: send } = new HttpClient(network, process, "pooled");
  return new PlainClient({ ...options, url: endpoints[0]!, timers: timersOf(process), send });
}

/** A minimal client of the HTTP API. Like `curl`, it talks to one node and never retries. */
export class PlainClient implements StoreClient {
  readonly isPlain = true;
  readonly #options: PlainClientOptions;

  constructor(options: PlainClientOptions) {
    this.#options = options;
  }

  /**
   * Sends a request, and reads its whole response. Rejects with a `Failure` unless the status is
   * 2xx.
   */
  fetch(target: string, init: RequestInit = {}): Promise<Response> {
    const timeout = `${target.includes("?") ? "&" : "?"}timeout=${this.#options.timeoutMs}ms`;
    const timed = target === "/metrics" ? target : target + timeout;
    return withAbortAfterTimeoutGrace(this.#options, async (signal) => {
      const head = await this.#send(timed, { ...init, signal });
      return new Response(await head.bytes().catch(throwNoResponse), head);
    });
  }

  /** Sends JSON, and returns the JSON of the response. */
  async request<T>(method: string, target: string, body?: unknown): Promise<T> {
    return (await this.fetch(target, { method, body: JSON.stringify(body) ?? null })).json();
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

  count(prefix: string, consistency: Consistency): Promise<KeyCountAtRevision> {
    return this.request("GET", `/v1/kv?prefix=${prefix}&countOnly=true&consistency=${consistency}`);
  }

  async *watch(prefix: string, signal: AbortSignal): AsyncGenerator<WatchMessage> {
    const headers = { accept: "application/x-ndjson" };
    const response = await this.#send(`/v1/watch?prefix=${prefix}`, { headers, signal });
    let hasStarted = false;
    for await (const { type, revision, events = [] } of readJsonLines<WatchLine>(response)) {
      for (const { kv } of events) yield { ...kv, kind: "change", revision };
      // One line contains all events of its revision, so the watch is complete up to that revision.
      if (type === "bookmark" || type === "events") {
        yield { kind: hasStarted ? "progress" : "start", revision };
      }
      hasStarted = true;
    }
  }

  async #send(target: string, init: RequestInit): Promise<Response> {
    const { url, token } = this.#options;
    const headers = new Headers(init.headers);
    if (token !== undefined) headers.set("authorization", `Bearer ${token}`);
    const response = await this.#options.send(url + target, { ...init, headers }).catch(
      throwNoResponse,
    );
    if (response.ok) return response;
    throw new Failure(
      (JSON.parse(await response.text().catch(throwNoResponse)) as FailureBody).error,
    );
  }
}

function throwNoResponse(error: unknown): never {
  throw noResponseFailure(error);
}

async function* readJsonLines<T>({ body }: Response): AsyncGenerator<T> {
  let rest = "";
  try {
    for await (const bytes of body!) {
      const lines = (rest + new TextDecoder().decode(bytes)).split("\n");
      rest = lines.pop()!;
      for (const line of lines) if (line !== "") yield JSON.parse(line) as T;
    }
  } catch (error) {
    throw error instanceof SyntaxError ? error : noResponseFailure(error);
  }
}
