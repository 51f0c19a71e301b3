// The connections of one program to a cluster.

import { type Client, connect, type ConnectOptions, KvError } from "@raftkv/client";
import type { Draw } from "./draw.ts";
import { unanswered } from "./checkers/failures.ts";

/** The ways of the client to a node. */
export const TRANSPORTS = ["WebSocket", "HTTP/1.1", "HTTP/2"] as const;

/** The nodes and the credentials of a user. */
export interface UserOptions {
  readonly urls: readonly string[];
  readonly transport: typeof TRANSPORTS[number];
  readonly ca: string;
  readonly token: string;
  readonly timeoutMs: number;
  readonly draw: Draw;
}

/** A request without the client library. */
export interface PlainRequest extends RequestInit {
  readonly headers?: Readonly<Record<string, string>>;
}

/** The client library and plain HTTP, over one transport and with one token. */
export class User implements AsyncDisposable {
  readonly options: UserOptions;
  readonly draw: Draw;
  readonly kv: Client;
  /** Whatever else the program has opened, which is closed with the user. */
  readonly resources = new AsyncDisposableStack();
  readonly #http: Deno.HttpClient;

  constructor(options: UserOptions) {
    const http2 = options.transport === "HTTP/2";
    this.options = options;
    this.draw = options.draw;
    this.#http = this.resources.use(
      Deno.createHttpClient({ caCerts: [options.ca], http1: !http2, http2 }),
    );
    this.kv = this.resources.use(connect(this.connectOptions));
  }

  /** The options for another client of this user. */
  get connectOptions(): ConnectOptions {
    const { urls, transport, ca, token, timeoutMs } = this.options;
    const common = { endpoints: urls, discover: urls.length > 1, token, timeoutMs };
    if (transport === "WebSocket") return { ...common, tls: { ca } };
    return { ...common, fetch: (url, init) => fetch(url, { ...init, client: this.#http }) };
  }

  /** Sends one request to any node, and reads the whole response; fails like the client. */
  async fetch(path: string, request: PlainRequest = {}): Promise<Response> {
    const headers = { ...request.headers, authorization: `Bearer ${this.options.token}` };
    const url = this.draw.pick(this.options.urls) + path;
    const response = await fetch(url, { ...request, headers, client: this.#http })
      .then(async (head) => new Response(await head.bytes(), head))
      .catch((error) => Promise.reject(unanswered(error)));
    if (response.ok) return response;
    const { error } = await response.json();
    throw new KvError(error.message, error);
  }

  /** Returns the JSON of a route. */
  async json<T>(path: string, request: PlainRequest = {}): Promise<T> {
    return await (await this.fetch(path, request)).json();
  }

  /** Returns the present revision of the store. */
  async revision(): Promise<number> {
    return (await this.kv.listPage({ prefix: "data/none" })).revision;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.resources.disposeAsync();
  }
}
