// The load of each client, as a running node reports it.

import { assert, assertEquals, assertFalse } from "@std/assert";
import type { ResponseOf } from "@raftkv/core/api";
import { SNAPSHOT_READ, WATCH } from "@raftkv/core/kv-connect";
import { hashToken } from "../../../server/auth/tokens.ts";
import { GrpcClient } from "../../support/harness/protocols/grpc_client.ts";
import { InProcessCluster, outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { slow } from "../../support/needs.ts";
import { connect, resultOf } from "../ws_client.ts";
import { heavy } from "../../support/heavy.ts";

/** One connection of a program. */
interface Program {
  request(): Promise<unknown>;
  watch(): Promise<unknown>;
}

interface Access {
  readonly url: string;
  readonly token: string;
  /** Ends the connections. */
  readonly owned: AsyncDisposableStack;
}

const KEY = new TextEncoder().encode("a");

/** Returns functions that send requests over connections of their own. */
function httpOf({ url, owned }: Omit<Access, "token">, { isHttp2 = false } = {}) {
  const client = owned.use(Deno.createHttpClient({ http1: !isHttp2, http2: isHttp2 }));
  return {
    ask: async (path: string, init: RequestInit) =>
      await (await fetch(url + path, { ...init, client })).bytes(),
    open: async (path: string, init: RequestInit) => {
      const reader = (await fetch(url + path, { ...init, client })).body!.getReader();
      owned.defer(() => reader.cancel());
      await reader.read();
    },
  };
}

function plainProgram(access: Access, options: { readonly isHttp2: boolean }): Program {
  const { ask, open } = httpOf(access, options);
  const init = { headers: { authorization: `Bearer ${access.token}` } };
  return { request: () => ask("/v1/kv/a", init), watch: () => open("/v1/watch?key=a", init) };
}

/** Each interface, and the connections that it needs for two watches. */
const INTERFACES: Record<string, [(access: Access) => Program | Promise<Program>, number]> = {
  "HTTP/1.1": [(access) => plainProgram(access, { isHttp2: false }), 2],
  "HTTP/2": [(access) => plainProgram(access, { isHttp2: true }), 1],
  "WebSocket": [async ({ url, token, owned }) => {
    const socket = owned.use(await connect(url));
    resultOf(await socket.ask({ op: "authenticate", token }));
    return {
      request: () => socket.ask({ op: "get", key: "a" }),
      watch: () => socket.ask({ op: "watch", key: "a" }),
    };
  }, 1],
  "Deno KV": [(access) => {
    const { ask, open } = httpOf(access, { isHttp2: true });
    const post = (body: Uint8Array) => ({
      method: "POST",
      headers: { authorization: `Bearer ${access.token}` },
      body: body as BodyInit,
    });
    const read = SNAPSHOT_READ.encode({ ranges: [{ end: "\xff", limit: 1 }] });
    const watch = WATCH.encode({ keys: [{ key: "\x26" }, { key: "\x27" }] });
    return {
      request: () => ask("/deno/app/snapshot_read", post(read)),
      watch: () => open("/deno/app/watch", post(watch)),
    };
  }, 1],
  "gRPC": [({ url, token, owned }) => {
    const grpc = owned.use(new GrpcClient(url));
    return {
      request: () => grpc.call("range", { key: KEY }, { token }),
      watch: () => grpc.open("watch", { token }).send({ createRequest: { key: KEY } }).next(),
    };
  }, 1],
  "gRPC lease keep-alive stream": [({ url, token, owned }) => {
    const grpc = owned.use(new GrpcClient(url));
    const renewals = grpc.open("leaseKeepAlive", { token });
    const watches = grpc.open("watch", { token });
    return {
      request: () => renewals.send({ id: 1 }).next(),
      watch: () => watches.send({ createRequest: { key: KEY } }).next(),
    };
  }, 1],
  "etcd's JSON gateway": [(access) => {
    const { ask, open } = httpOf(access, { isHttp2: true });
    const post = (json: unknown) => ({
      method: "POST",
      headers: { authorization: access.token },
      body: JSON.stringify(json),
    });
    return {
      request: () => ask("/v3/kv/range", post({ key: btoa("a") })),
      watch: () => open("/v3/watch", post({ create_request: { key: btoa("a") } })),
    };
  }, 1],
};

/** Starts a closed node with the tokens `program` and `measure`. */
async function startOn(site: InProcessCluster) {
  const node = await site.start(site.closed);
  const root = site.connect(node, { token: site.root });
  const { token } = await root.auth.createToken("program", { roles: ["root"] });
  const measure = await root.auth.createToken("measure", { roles: ["root"] });
  const send = async (path: string, token: string) => {
    const headers = { authorization: `Bearer ${token}` };
    return await (await node.fetch(new Request(node.url + path, { headers }))).text();
  };
  const report = async () => {
    const { clients }: ResponseOf<"clients"> = JSON.parse(
      await send("/v1/node/clients", site.root),
    );
    return new Map(clients.map((row) => [row.name, row]));
  };
  /** Waits until a client's rate equals that of a token with as many requests, at whatever speed. */
  const countsOnce = (name: string, request: () => Promise<unknown>) =>
    until(`each request of ${name} to count once`, async () => {
      for (let count = 0; count < 20; count++) {
        await request();
        await send("/v1/kv/a", measure.token);
      }
      const rows = await report();
      const ratio = rows.get(name)!.requestsPerSecond / rows.get("measure")!.requestsPerSecond;
      return Math.abs(ratio - 1) < 0.1;
    });
  return { url: node.url, root, token, send, report, countsOnce };
}

for (const [name, [open, connections]] of Object.entries(INTERFACES)) {
  Deno.test(`/v1/node/clients attributes requests, connections and watches to their token: ${name}`, async () => {
    await using site = new InProcessCluster();
    const { url, token, report, countsOnce } = await startOn(site);
    const holds = (expected: readonly number[]) =>
      until(`connections and watches to be ${expected}`, async () => {
        const { connections = 0, watches = 0 } = (await report()).get("program") ?? {};
        return `${[connections, watches]}` === `${expected}`;
      });
    {
      await using owned = new AsyncDisposableStack();
      const program = await open({ url, token, owned });
      await program.watch();
      await program.watch();
      await holds([connections, 2]);
      await countsOnce("program", program.request);
    }
    await holds([0, 0]);
  });
}

Deno.test(
  "rejected requests count toward their token, or toward their address if the token is invalid",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const { url, root, countsOnce } = await startOn(site);
    await using owned = new AsyncDisposableStack();
    const create = async (name: string) => (await root.auth.createToken(name, { roles: [] })).token;
    const { ask } = httpOf({ url, owned });
    const get = (path: string, token: string) => () =>
      ask(path, { headers: { authorization: `Bearer ${token}` } });
    const socket = owned.use(await connect(url));
    await socket.ask({ op: "authenticate", token: await create("unknown-op") });
    const grpc = owned.use(new GrpcClient(url));
    const token = await create("denied-call");
    const refused = {
      "denied": get("/v1/kv/a", await create("denied")),
      "no-route": get("/nowhere", await create("no-route")),
      "unknown-op": () => socket.ask({ op: "nothing" }),
      "denied-call": () => outcomeOf(grpc.call("range", { key: KEY }, { token })),
      "127.0.0.1": () => get("/v1/kv/a", crypto.randomUUID())(),
    };
    const all = async () => {
      for (const request of Object.values(refused)) await request();
    };
    for (const name of Object.keys(refused)) await countsOnce(name, all);
  },
);

Deno.test("each message in a streamed etcd gateway body counts as one request", async () => {
  await using site = new InProcessCluster();
  const { url, token, countsOnce } = await startOn(site);
  await using owned = new AsyncDisposableStack();
  const { ask } = httpOf({ url, owned });
  const init = { method: "POST", headers: { authorization: token }, body: '{"ID":1}{"ID":2}' };
  let count = 0;
  await countsOnce(
    "program",
    async () => count++ % 2 === 0 && await ask("/v3/lease/keepalive", init),
  );
});

Deno.test("a connection that has sent no request is attributed to its address until it closes", async () => {
  await using site = new InProcessCluster();
  const node = await site.start();
  const connections = async () => {
    const response = await node.fetch(new Request(`${node.url}/v1/node/clients`));
    const { clients }: ResponseOf<"clients"> = await response.json();
    return clients.find(({ name }) => name === "127.0.0.1")?.connections ?? 0;
  };
  {
    using _ = await Deno.connect({ hostname: "127.0.0.1", port: Number(new URL(node.url).port) });
    await until("the connection to count", async () => await connections() === 1);
  }
  await until("the connection to end", async () => await connections() === 0);
});

Deno.test("[system] an inactive client disappears from /v1/node/clients", slow, async () => {
  await using site = new InProcessCluster();
  const { token, send, report } = await startOn(site);
  await until("the client to appear", async () => {
    await send("/v1/kv/a", token);
    return (await report()).has("program");
  });
  await until("the client to disappear", async () => !(await report()).has("program"));
});

Deno.test("/v1/node/clients needs the tokens right and reveals no token secret or hash", async () => {
  await using site = new InProcessCluster();
  const { root, send } = await startOn(site);
  const rights = ["members", "snapshots", "compaction", "metrics", "audit"] as const;
  await root.auth.putRole("others", { read: [""], write: [""], rights });
  await root.auth.putRole("lists", { rights: ["tokens"] });
  const secrets = [site.root, "a-token-that-is-wrong"];
  const outcomeWith = async (token: string) =>
    JSON.parse(await send("/v1/node/clients", token)).error?.code ?? "ok";
  const outcomes = [await outcomeWith("")];
  for (const role of ["others", "lists"]) {
    const { token } = await root.auth.createToken(role, { roles: [role] });
    secrets.push(token);
    outcomes.push(await outcomeWith(token));
  }
  assertEquals(outcomes, ["unauthenticated", "permission_denied", "ok"]);
  for (const secret of secrets) await send("/v1/kv/a", secret);
  const text = await send("/v1/node/clients", site.root);
  assert(text.includes('"lists"'));
  for (const secret of secrets) {
    assertFalse(text.includes(secret) || text.includes(hashToken(secret)));
  }
});
