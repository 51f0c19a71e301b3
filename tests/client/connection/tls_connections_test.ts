// A node prefers HTTP/2 over TLS. The clients must not put all their requests on one connection.

import { assertEquals } from "@std/assert";
import type { ConnectOptions } from "@raftkv/client";
import { clientTransport } from "../../../cli/connect/client_transport.ts";
import { Program } from "../../support/harness/program.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";

/** Passes connections on to a node, like a firewall that can forget them. */
class Firewall implements Disposable {
  readonly #listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  readonly #connections: Deno.Conn[] = [];
  readonly #forgotten = new Set<Deno.Conn>();
  readonly url = `https://localhost:${this.#listener.addr.port}`;

  constructor(node: { readonly url: string }) {
    void this.#accept(Number(new URL(node.url).port)).catch(() => {});
  }

  /** Drops all further bytes of the present connections, and leaves them open. */
  forget(): void {
    for (const connection of this.#connections) this.#forgotten.add(connection);
  }

  async #accept(port: number): Promise<void> {
    for await (const client of this.#listener) {
      const node = await Deno.connect({ hostname: "127.0.0.1", port });
      this.#connections.push(client, node);
      void Promise.allSettled([this.#pass(client, node), this.#pass(node, client)]);
    }
  }

  async #pass(from: Deno.Conn, to: Deno.Conn): Promise<void> {
    const writer = to.writable.getWriter();
    for await (const bytes of from.readable) {
      if (!this.#forgotten.has(from)) await writer.write(bytes);
    }
  }

  [Symbol.dispose](): void {
    for (const each of [this.#listener, ...this.#connections]) {
      Promise.try(() => each.close()).catch(() => {});
    }
  }
}

const TRANSPORTS: Readonly<Record<string, (ca: string) => Partial<ConnectOptions>>> = {
  "a client with a CA": (ca) => ({ tls: { ca } }),
  "the command line": (ca) =>
    clientTransport({
      endpoints: [],
      token: undefined,
      tls: { ca },
      env: () => undefined,
      onAllRefused: () => {},
      onHint: () => {},
    }),
};

for (const [name, transport] of Object.entries(TRANSPORTS)) {
  Deno.test(`${name} replaces a TLS connection that a firewall has silently dropped`, async () => {
    await using site = new InProcessCluster();
    using firewall = new Firewall(await site.start({ ...site.tls, data: ":memory:" }));
    const kv = site.connect(firewall, { ...transport(site.read("ca.crt")), webSocket: false });
    await kv.put("a", 1);
    firewall.forget();
    await until("a response", () => kv.get("a", { timeoutMs: 1_000 }));
  });
}

const TRUSTING_PROGRAM = `
  import { connect } from "${import.meta.resolve("@raftkv/client")}";
  import { until } from "${import.meta.resolve("../../support/harness/until.ts")}";
  const options = { discover: false, webSocket: false, timeoutMs: 60_000 };
  await using kv = connect({ endpoints: Deno.args, ...options });
  await kv.put("a", 1);
  console.log("written");
  await new Response(Deno.stdin.readable).text();
  console.log((await until("a response", () => kv.get("a", { timeoutMs: 1_000 }))).value);`;

Deno.test(
  "a client using the runtime's CAs replaces a TLS connection that a firewall has silently dropped",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    using firewall = new Firewall(await site.start({ ...site.tls, data: ":memory:" }));
    const written = Promise.withResolvers<string>();
    await using program = new Program(Deno.execPath(), ["eval", TRUSTING_PROGRAM, firewall.url], {
      env: { DENO_CERT: site.path("ca.crt"), NO_PROXY: "*", no_proxy: "*" },
      onLine: written.resolve,
    });
    assertEquals(await Promise.race([written.promise, program.ended]), "written", program.stderr);
    firewall.forget();
    await program.input("go on");
    await program.ended;
    assertEquals(program.stdout, "written\n1\n", program.stderr);
  },
);

Deno.test("unread watches over TLS do not block another watch of the same client", async () => {
  await using site = new InProcessCluster();
  const node = await site.start({ ...site.tls, data: ":memory:" });
  const kv = site.connect(node, { tls: { ca: site.read("ca.crt") }, webSocket: false });
  const { revision } = await kv.put("large", 0);
  const signal = AbortSignal.timeout(60_000);
  const unread = Array.from({ length: 6 }, () => kv.watch({ key: "large", revision, signal }));
  for (const watch of unread) await watch.next();
  // Together more than the window of an HTTP/2 connection of Deno.
  for (let count = 0; count < 4; count++) await kv.put("large", "v".repeat(1_000_000));
  const small = await kv.put("small", 1);
  const read = kv.watch({ key: "small", revision: small.revision, signal });
  const { value: event } = await read.next();
  assertEquals(event?.type === "put" && event.entry.key, "small");
  for (const watch of [read, ...unread]) await watch.return();
});
