// Single requests, over one connection of HTTP/2 to each node.

const TIMEOUT_MS = 60_000;

/** A client that trusts the clusters' CA. */
export class HttpClient implements Disposable {
  /** The bearer token of its requests. */
  token: string | undefined;
  readonly #http2: Deno.HttpClient;
  readonly #http1: Deno.HttpClient;
  readonly #timeoutMs: number;

  constructor(ca: string, { timeoutMs = TIMEOUT_MS }: { readonly timeoutMs?: number } = {}) {
    this.#timeoutMs = timeoutMs;
    this.#http2 = Deno.createHttpClient({ caCerts: [ca], http1: false });
    this.#http1 = Deno.createHttpClient({ caCerts: [ca], http2: false });
  }

  /** Sends a request with a body of JSON, and returns the body of a successful response. */
  async call(url: string, method?: string, body?: unknown): Promise<string> {
    const response = await fetch(url, {
      method: method ?? "GET",
      client: this.#http2,
      headers: this.#headers,
      signal: AbortSignal.timeout(this.#timeoutMs),
      body: body === undefined ? null : JSON.stringify(body),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`Cannot call ${url}: ${response.status} ${text}`);
    return text;
  }

  /** Returns a WebSocket of RaftKV on which the node has sent its greeting. */
  async openSocket(url: string): Promise<WebSocket> {
    const options = { protocols: ["raftkv.v1"], headers: this.#headers, client: this.#http1 };
    const socket = new WebSocket(`${url.replace(/^http/, "ws")}/v1/ws`, options);
    await new Promise<void>((resolve, reject) => {
      socket.onmessage = () => resolve();
      socket.onerror = () => reject(new Error(`Cannot open a socket to ${url}`));
    });
    return socket;
  }

  [Symbol.dispose](): void {
    this.#http1.close();
    this.#http2.close();
  }

  get #headers(): Record<string, string> {
    return this.token === undefined ? {} : { authorization: `Bearer ${this.token}` };
  }
}
