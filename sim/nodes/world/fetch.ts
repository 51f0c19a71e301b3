// An HTTP/1.1 `fetch` over the virtual network, for simulated nodes and clients. It imitates the
// behaviour and the error messages of Deno's `fetch`.

import { concatBytes } from "@raftkv/core/bytes";
import type { Network } from "./network.ts";
import type { Process } from "./process.ts";
import { encodeRequestHead, type ResponseHead, SocketReader } from "./socket_reader.ts";

/**
 * The way in which a client reuses its connections.
 *
 * - `single`: It opens a new connection for each request.
 * - `pooled`: It reuses idle connections, and sends each request once.
 * - `resending`: It reuses idle connections. Like Deno, it silently sends a request again if a
 *   reused connection breaks before any byte of the response. The caller sees only the result of
 *   the last attempt, although the server may have executed an earlier one.
 */
type ConnectionReuseMode = "single" | "pooled" | "resending";

/** The HTTP/1.1 client of a process. */
export class HttpClient {
  readonly #network: Network;
  readonly #process: Process;
  readonly #use: ConnectionReuseMode;
  /** The idle connections by host and port. */
  readonly #pool = new Map<string, SocketReader[]>();

  constructor(network: Network, process: Process, use: ConnectionReuseMode) {
    this.#network = network;
    this.#process = process;
    this.#use = use;
  }

  /** Sends a request whose body is a string, bytes or absent. */
  readonly fetch = (input: string, init: RequestInit = {}): Promise<Response> => {
    const signal = init.signal ?? new AbortController().signal;
    if (signal.aborted) return Promise.reject(signal.reason);
    return new Promise((resolve, reject) => {
      const onAbort = () => reject(signal.reason);
      signal.addEventListener("abort", onAbort);
      const url = new URL(input);
      this.#send(url, encodeRequest(url, init), signal).then(resolve, reject)
        .finally(() => signal.removeEventListener("abort", onAbort));
    });
  };

  async #send(url: URL, request: Uint8Array, signal: AbortSignal): Promise<Response> {
    for (;;) {
      const kept = this.#takeIdle(url.host);
      const reader = kept ?? await this.#connect(url);
      const close = () => reader.socket.close();
      const receivedBytes = reader.receivedBytes;
      signal.addEventListener("abort", close);
      const finish = (isReusable: boolean) => {
        signal.removeEventListener("abort", close);
        if (!isReusable || this.#use === "single") close();
        else this.#pool.set(url.host, [...this.#pool.get(url.host) ?? [], reader]);
      };
      try {
        signal.throwIfAborted();
        reader.socket.send(request);
        return await readResponse(await reader.head(), { reader, signal, finish });
      } catch (error) {
        finish(false);
        signal.throwIfAborted();
        const isUnanswered = kept !== undefined && reader.receivedBytes === receivedBytes;
        if (this.#use !== "resending" || !isUnanswered) {
          throw fetchFailedError(url, "SendRequest", error);
        }
      }
    }
  }

  #takeIdle(host: string): SocketReader | undefined {
    for (let reader; (reader = this.#pool.get(host)?.pop()) !== undefined;) {
      if (reader.socket.isOpen) return reader;
      reader.socket.close();
    }
  }

  async #connect(url: URL): Promise<SocketReader> {
    try {
      return new SocketReader(await this.#network.connect(this.#process, url));
    } catch (error) {
      throw fetchFailedError(url, "Connect", error);
    }
  }
}

function encodeRequest(url: URL, { method = "GET", headers, body }: RequestInit): Uint8Array {
  const bytes = typeof body === "string"
    ? new TextEncoder().encode(body)
    : body as Uint8Array | null | undefined ?? new Uint8Array();
  const all = new Headers(headers);
  if (method !== "GET") all.set("content-length", `${bytes.length}`);
  return concatBytes([encodeRequestHead(method, url, all), bytes]);
}

/** An HTTP request whose response has begun to arrive, with the connection that carries it. */
interface InFlightResponseContext {
  readonly reader: SocketReader;
  readonly signal: AbortSignal;
  /** Returns the connection to the pool, or closes it. */
  readonly finish: (isReusable: boolean) => void;
}

async function readResponse(
  head: ResponseHead,
  exchange: InFlightResponseContext,
): Promise<Response> {
  const { headers } = head;
  const isKept = headers.get("connection") !== "close";
  if (headers.has("transfer-encoding")) {
    return new Response(chunkedBodyStream(exchange, isKept), head);
  }
  const body = await exchange.reader.bytes(Number(headers.get("content-length")));
  exchange.finish(isKept);
  return new Response(body.length === 0 ? null : body.slice(), head);
}

function chunkedBodyStream(
  { reader, signal, finish }: InFlightResponseContext,
  isKept: boolean,
): ReadableStream<Uint8Array> {
  return new ReadableStream({
    async pull(controller) {
      try {
        const sizeBytes = parseInt(await reader.line(), 16);
        const chunk = await reader.bytes(sizeBytes + 2);
        if (sizeBytes > 0) return controller.enqueue(chunk.slice(0, sizeBytes));
        finish(isKept);
        controller.close();
      } catch {
        finish(false);
        throw signal.aborted
          ? signal.reason
          : new TypeError("Error reading a body from connection");
      }
    },
    cancel: () => finish(false),
  });
}

function fetchFailedError(url: URL, phase: "Connect" | "SendRequest", error: unknown): TypeError {
  const reason = `${phase === "Connect" ? "tcp connect error: " : ""}${(error as Error).message}`;
  const cause = new Error(
    `Error sending request for url (${url}): client error (${phase}): ${reason}`,
  );
  return new TypeError("Fetch failed", { cause });
}
