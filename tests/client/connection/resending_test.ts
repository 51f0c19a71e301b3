// A `fetch` may send a request again when a reused connection breaks. No client may then take the fate
// of the second copy for that of the write.

import { assertEquals, assertRejects } from "@std/assert";
import { connect, type ConnectOptions, KvError } from "@raftkv/client";
import { applyRollback, deletePrefix, type RollbackPlan, type Send } from "@raftkv/client/bulk";
import { KvConnectClient } from "@raftkv/client/kv-connect";
import { NodeConnection } from "@raftkv/client/node-connection";
import { type FailureCode, FAILURES } from "@raftkv/core/api";
import { clientTransport } from "../../../cli/connect/client_transport.ts";
import { nonResendingFetch } from "../../../client/runtime/choice.ts";
import { failure, FakeCluster } from "../../support/client/fake_cluster.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

/** A node that breaks the connection of the first change, and refuses all later ones for good. */
class BreakingNode implements Disposable {
  readonly #listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  readonly #connections: Deno.Conn[] = [];
  readonly #dies: boolean;
  readonly url = `http://127.0.0.1:${this.#listener.addr.port}`;
  changes = 0;

  /** @param options `dies` makes it refuse connections after the first change. */
  constructor({ dies }: { readonly dies: boolean }) {
    this.#dies = dies;
    void this.#accept().catch(() => {});
  }

  async #accept(): Promise<void> {
    for await (const connection of this.#listener) {
      this.#connections.push(connection);
      void this.#serve(connection).catch(() => {});
    }
  }

  async #serve(connection: Deno.Conn): Promise<void> {
    const bytes = new Uint8Array(65_536);
    for (let length; (length = await connection.read(bytes)) !== null;) {
      const text = new TextDecoder().decode(bytes.subarray(0, length));
      if (!text.includes(" HTTP/1.1\r\n")) continue;
      const isChange = !/^(GET|POST \S*\/sessions)/.test(text);
      if (isChange && ++this.changes === 1) {
        return this.#dies ? this[Symbol.dispose]() : connection.close();
      }
      const response = isChange
        ? failure("quota_exceeded")
        : Response.json({ session: "1", revision: 1 });
      const body = await response.text();
      const head = `HTTP/1.1 ${response.status} X\r\ncontent-length: ${body.length}\r\n\r\n`;
      await connection.write(new TextEncoder().encode(head + body));
    }
  }

  [Symbol.dispose](): void {
    for (const each of [this.#listener, ...this.#connections]) {
      Promise.try(() => each.close()).catch(() => {});
    }
  }
}

const TRANSPORTS: Readonly<Record<string, () => Partial<ConnectOptions>>> = {
  "the runtime's fetch": () => ({}),
  "a custom fetch": () => ({ fetch: (url, init) => fetch(url, init) }),
  "the command line's transport": () =>
    clientTransport({
      endpoints: [],
      token: undefined,
      tls: undefined,
      env: () => undefined,
      onAllRefused: () => {},
      onHint: () => {},
    }),
};

async function outcomeOf(request: Promise<unknown>): Promise<string> {
  return (await assertRejects(() => request, KvError)).outcome;
}

for (const [name, transport] of Object.entries(TRANSPORTS)) {
  const optionsFor = ({ url }: BreakingNode): ConnectOptions => ({
    endpoints: [url],
    discover: false,
    timeoutMs: 60_000,
    ...transport(),
    webSocket: false,
  });

  Deno.test(`${name}: a write that is rejected after its connection broke has an unknown outcome`, async () => {
    for (const write of ["put", "delete", "atomic write"]) {
      using node = new BreakingNode({ dies: false });
      await using kv = connect(optionsFor(node));
      await using db = new KvConnectClient(optionsFor(node));
      const sent = write === "put"
        ? kv.put("a", 1)
        : write === "delete"
        ? kv.delete("a")
        : db.write("default", Uint8Array.of(1));
      assertEquals(await outcomeOf(sent), "unknown", write);
    }
  });

  Deno.test(`${name}: a membership change whose node dies has an unknown outcome and is not retried`, async () => {
    using node = new BreakingNode({ dies: true });
    await using kv = connect(optionsFor(node));
    // Leaves a connection to reuse.
    await kv.health().catch(() => {});
    const error = await assertRejects(() => kv.changeMembers({ remove: ["n3"] }), KvError);
    assertEquals([error.code, error.outcome], ["unrecognized", "unknown"]);
  });
}

Deno.test("NodeConnection.send does not resend a request whose connection breaks", async () => {
  using node = new BreakingNode({ dies: false });
  const connection = new NodeConnection(node.url, { timeoutMs: 60_000 });
  await connection.send("health", {}).catch(() => {});
  assertEquals(await outcomeOf(connection.send("deleteRole", { name: "a" })), "unknown");
  assertEquals(node.changes, 1);
  assertEquals(await outcomeOf(connection.send("deleteRole", { name: "a" })), "not_applied");
});

Deno.test("withoutFetchResends provides a fetch that never resends only in Deno and Node", () => {
  const process = { versions: { node: "26.0.0" } };
  const sendsOnce = (scope: object) => nonResendingFetch(fetch, scope) !== null;
  const named = (userAgent: string) => sendsOnce({ process, navigator: { userAgent } });
  assertEquals([{ Deno }, {}].map(sendsOnce), [true, false]);
  assertEquals(
    ["Node.js/26", "Bun/1.2", "Cloudflare-Workers", "Mozilla/5.0"].map(named),
    [true, false, false, false],
  );
});

/** Returns a client whose `fetch` may send copies. */
function withCustomFetch() {
  const [cluster, time] = [new FakeCluster(), new VirtualTime()];
  const options = { endpoints: cluster.urls, discover: false, timers: time, random: () => 0.1 };
  return { cluster, time, kv: connect({ ...options, fetch: cluster.fetch }) };
}

Deno.test("with a fetch that may resend, a rejection is not_applied only if every copy of the write would get it", async () => {
  const outcomes: Partial<Record<FailureCode, string>> = {
    value_too_large: "not_applied",
    precondition_failed: "not_applied",
    permission_denied: "unknown",
    session_expired: "unknown",
  };
  for (const [code, outcome] of Object.entries(outcomes)) {
    const { cluster, time, kv } = withCustomFetch();
    cluster.fault = ({ method }) => method === "PUT" ? failure(code as FailureCode) : null;
    assertEquals(await outcomeOf(time.run(kv.put("a", 1))), outcome, code);
    await kv.close();
  }
});

Deno.test("a write after a long pause does not fail because of its expired session", async () => {
  const { cluster, time, kv } = withCustomFetch();
  await time.run(kv.put("a", 1));
  await time.run(new Promise<void>((resolve) => time.after(3_600_000, resolve)));
  cluster.sessions.clear();
  await time.run(kv.put("a", 2));

  // A session that the store drops early fails one write.
  cluster.sessions.clear();
  assertEquals(await outcomeOf(time.run(kv.put("a", 3))), "unknown");
  await time.run(kv.put("a", 4));
  await kv.close();
});

Deno.test("a membership change skips a dead node and is sent only once", async () => {
  const { cluster, time, kv } = withCustomFetch();
  cluster.fault = ({ node }) => node.id === "n1" ? "refuse" : null;
  const error = await assertRejects(() => time.run(kv.changeMembers({ remove: ["n1"] })), KvError);
  // The fake has no such route.
  assertEquals([error.code, error.outcome], ["route_not_found", "not_applied"]);
  assertEquals(cluster.arrivals.filter(({ method }) => method === "POST").length, 1);
  await kv.close();
});

Deno.test("a proxy's 408 or 409 leaves a write's outcome unknown, while 413 means not_applied", async () => {
  for (
    const [status, outcome] of [[408, "unknown"], [409, "unknown"], [413, "not_applied"]] as const
  ) {
    const cluster = new FakeCluster();
    cluster.fault = ({ method }) => method === "PUT" ? new Response("No", { status }) : null;
    const { fetch, urls: endpoints } = cluster;
    await using kv = connect({ endpoints, fetch, fetchOnce: fetch, discover: false });
    assertEquals(await outcomeOf(kv.put("a", 1)), outcome, `${status}`);
  }
});

Deno.test("deletePrefix and applyRollback report an unknown outcome if they fail after their first batch", async () => {
  const refusal = (code: FailureCode) => new KvError(code, { ...FAILURES[code], code });
  const sending = (...results: object[]) =>
    (() => {
      const result = results.shift() ?? refusal("no_leader");
      return result instanceof Error ? Promise.reject(result) : Promise.resolve(result);
    }) as Send;
  const page = { cursor: "more", items: [{ key: "a/1" }, { key: "a/2" }] };
  const begun = [refusal("range_too_large"), page];
  assertEquals(await outcomeOf(deletePrefix(sending(...begun), "a/")), "not_applied");
  const batch = { deleted: 1, revision: 2 };
  assertEquals(await outcomeOf(deletePrefix(sending(...begun, batch), "a/")), "unknown");

  const changes = Array.from(
    { length: 500 },
    (_, at) => ({ key: `a/${at}`, modRevision: 1, past: null }),
  );
  const plan = { revision: 1, skipped: [], changes } as unknown as RollbackPlan;
  assertEquals(await outcomeOf(applyRollback(sending(), plan)), "not_applied");
  const first = { succeeded: true, revision: 2 };
  assertEquals(await outcomeOf(applyRollback(sending(first), plan)), "unknown");
});
