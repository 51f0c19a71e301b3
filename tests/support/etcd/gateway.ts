// etcd's JSON gateway, called with `fetch`.

import {
  CALL_MS_MAX,
  type Credentials,
  type EtcdClient,
  type Method,
  METHODS,
  type Reply,
  type Request,
  type Stream,
  withBytes,
} from "./client.ts";

/** The gateway of one node. A failure also has its HTTP `status`. */
export class Gateway implements EtcdClient {
  readonly #url: string;
  readonly #headers: Record<string, string>;
  readonly #http: Deno.HttpClient;

  constructor(url: string, { token, tls }: Credentials = {}) {
    this.#url = url;
    this.#headers = token === undefined ? {} : { authorization: token };
    this.#http = Deno.createHttpClient(tls === undefined ? {} : { ...tls, caCerts: [tls.ca] });
  }

  async call(method: Method, request: Request = {}): Promise<Reply> {
    using stream = this.stream(method, request);
    const reply = await stream.next();
    if (reply === null || await stream.next() !== null) {
      throw new Error(`Cannot call ${method}: Expected one response`);
    }
    return reply;
  }

  stream(method: Method, first: Request): Stream {
    const closing = new AbortController();
    const timer = setTimeout(() => closing.abort(), CALL_MS_MAX);
    const sent = fetch(`${this.#url}/v3/${METHODS[method][0]}`, {
      method: "POST",
      headers: this.#headers,
      body: JSON.stringify(withBytes(first, btoa)),
      client: this.#http,
      signal: closing.signal,
    });
    const replies = repliesOf(sent, closing.signal);
    return {
      send: () => {
        throw new Error("Cannot send a further request: The gateway takes one");
      },
      next: async () => (await replies.next()).value ?? null,
      [Symbol.dispose]: () => {
        clearTimeout(timer);
        closing.abort();
      },
    };
  }

  [Symbol.dispose](): void {
    this.#http.close();
  }
}

async function* repliesOf(
  sent: Promise<Response>,
  signal: AbortSignal,
): AsyncGenerator<Reply, undefined> {
  const { body, ok, status } = await sent;
  const parse = (line: string): Reply => {
    const json = JSON.parse(line);
    return withBytes(ok ? json.result ?? json : { ...json, status }, atob);
  };
  let rest = "";
  // The signal of a fetch does not always end its body.
  for await (const text of body?.pipeThrough(new TextDecoderStream(), { signal }) ?? []) {
    const lines = text.split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? "";
    yield* lines.map(parse);
  }
  if (rest !== "") yield parse(rest);
}
