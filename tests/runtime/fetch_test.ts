// Faults of Deno's `fetch`.

import { assertEquals } from "@std/assert";
import { writeAll } from "../support/harness/protocols/raw_http.ts";
import { assertFault, LOOPBACK, resultOfScript } from "./fault.ts";

const NO_CONTENT = new TextEncoder().encode("HTTP/1.1 204 No Content\r\n\r\n");

/** Reads until the text has arrived. Returns false if the connection ends first. */
async function receives(connection: Deno.TcpConn, text: string): Promise<boolean> {
  const space = new Uint8Array(4_096);
  for (let received = ""; !received.includes(text);) {
    const size = await connection.read(space).catch(() => null);
    if (size === null) return false;
    received += new TextDecoder().decode(space.subarray(0, size));
  }
  return true;
}

/** A server of bytes that closes its connections with its port. */
class RawServer implements AsyncDisposable {
  readonly #listener = Deno.listen(LOOPBACK);
  readonly url = `http://127.0.0.1:${this.#listener.addr.port}`;
  readonly #connections = new DisposableStack();
  readonly #serving: Promise<void>;

  constructor(serve: (connection: Deno.TcpConn) => Promise<void>) {
    this.#serving = this.#accept(serve);
  }

  /** Returns a client that reaches this server whatever proxy the environment names. */
  client(options: Deno.CreateHttpClientOptions = {}): Deno.HttpClient {
    const { hostname, port } = this.#listener.addr;
    return Deno.createHttpClient({ ...options, proxy: { transport: "tcp", hostname, port } });
  }

  async #accept(serve: (connection: Deno.TcpConn) => Promise<void>): Promise<void> {
    const served = [];
    for await (const each of this.#listener) served.push(serve(this.#connections.use(each)));
    this.#connections.dispose();
    await Promise.all(served);
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#listener.close();
    return this.#serving;
  }
}

Deno.test("fetch sends a POST again when a reused connection breaks", async () => {
  let copies = 0;
  await using server = new RawServer(async (connection) => {
    if (copies === 0) {
      await receives(connection, "first");
      await writeAll(connection, NO_CONTENT);
    }
    if (await receives(connection, "second")) copies++;
    connection.close();
  });
  using client = server.client();
  await (await fetch(server.url, { method: "POST", body: "first", client })).bytes();
  await fetch(server.url, { method: "POST", body: "second", client }).catch(() => {});
  assertFault(copies > 1, {
    "client/runtime/deno.ts": "Deno needs no Blob as the body",
  });
});

Deno.test("fetch reuses an HTTP/2 connection on which the server has never responded", async () => {
  const arrivals = [Promise.withResolvers<Deno.TcpConn>(), Promise.withResolvers<Deno.TcpConn>()];
  let count = 0;
  await using server = new RawServer(async (connection) => {
    while (await receives(connection, "the body")) arrivals[count++]?.resolve(connection);
  });
  using client = server.client({ http1: false, http2: true });
  const used = new Set<Deno.TcpConn>();
  for (const arrival of arrivals) {
    const abort = new AbortController();
    const sent = fetch(server.url, {
      method: "POST",
      body: "the body",
      client,
      signal: abort.signal,
    });
    used.add(await arrival.promise);
    abort.abort(new DOMException("No answer", "TimeoutError"));
    await sent.catch(() => {});
  }
  assertFault(used.size === 1, {
    "cli/connect/client_transport.ts": "connections with TLS may use HTTP/2",
    "client/runtime/deno.ts": "one reason less for HTTP1_ONLY",
  });
});

Deno.test("fetch sends loopback requests through HTTP_PROXY unless NO_PROXY lists the address", async () => {
  const options = { ...LOOPBACK, onListen() {} };
  await using proxy = Deno.serve(options, () => Response.json("proxy"));
  await using server = Deno.serve(options, () => Response.json("server"));
  const answer = (env: Record<string, string>) =>
    resultOfScript(
      `console.log(await (await fetch("http://127.0.0.1:${server.addr.port}")).text());`,
      {
        flags: ["--allow-net=127.0.0.1"],
        env: { HTTP_PROXY: `http://127.0.0.1:${proxy.addr.port}`, ...env },
      },
    );
  assertEquals(await answer({ NO_PROXY: "127.0.0.1" }), "server");
  assertFault(await answer({ NO_PROXY: "", no_proxy: "" }) === "proxy", {
    "cli/connect/client_transport.ts": "the direct connection to this machine can go",
    "client/runtime/deno_proxy.ts": "ProxyBypass can go",
    "server/host/system_proxy_bypass.ts": "one reason less for directWay",
  });
});
