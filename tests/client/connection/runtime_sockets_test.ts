// The client's own sockets in real runtimes: their certificates, proxies, permissions and descriptors.

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { assert, assertEquals, assertLess, assertMatch } from "@std/assert";
import type { ConnectOptions } from "@raftkv/client";
import {
  REFERENCED_SOCKET_IDLE_MS_MAX,
  UNREFERENCED_SOCKET_IDLE_MS_MAX,
} from "../../../client/connection/limits.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { Program } from "../../support/harness/program.ts";
import { heavy } from "../../support/heavy.ts";
import { LINUX, needs, slow } from "../../support/needs.ts";
import { bundle } from "../contract/bundle.ts";

/** Passes connections to a port, also as a proxy that is asked by `CONNECT`. It counts them. */
async function relayTo(port: number | null, host = "127.0.0.1") {
  const sockets: Socket[] = [];
  const relay = { connections: 0, tunnels: 0, port: 0 };
  const server = createServer((near) => {
    relay.connections++;
    sockets.push(near.on("error", () => {}));
    if (port === null) return;
    near.once("data", (first) => {
      const far = connect(port, "127.0.0.1").on("error", () => near.destroy());
      sockets.push(far);
      if (`${first}`.startsWith("CONNECT ")) {
        relay.tunnels++;
        near.write("HTTP/1.1 200 OK\r\n\r\n");
      } else far.write(first);
      near.pipe(far).pipe(near);
    });
  });
  await once(server.listen(0, host), "listening");
  relay.port = (server.address() as AddressInfo).port;
  return Object.assign(relay, {
    [Symbol.asyncDispose]() {
      for (const socket of sockets) socket.destroy();
      return new Promise<void>((resolve) => server.close(() => resolve()));
    },
  });
}

/** An environment without proxies. Deno's check for updates would use one that a test sets. */
const NO_PROXIES = Object.fromEntries([
  ...["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY"]
    .flatMap((name) => [[name, ""], [name.toLowerCase(), ""]]),
  ["DENO_NO_UPDATE_CHECK", "1"],
]);

const timeoutMs = 60_000;

type Command = readonly [string, ...string[]];

const deno = (...flags: string[]): Command => [
  Deno.execPath(),
  ...["run", "--quiet", "--no-config", "--no-prompt", "--allow-net", ...flags],
];

/** Starts a node with TLS behind a relay, and returns a way to run the program against it. */
async function openSite(flags: (site: InProcessCluster) => Record<string, string> = () => ({})) {
  const stack = new AsyncDisposableStack();
  const site = stack.use(new InProcessCluster());
  const node = await site.start({ ...site.tls, data: ":memory:", ...flags(site) });
  const port = Number(new URL(node.url).port);
  const [direct, proxy] = [stack.use(await relayTo(port)), stack.use(await relayTo(port))];
  const script = await bundle(new URL("./sockets_program.ts", import.meta.url));
  const endpoints = [`https://localhost:${direct.port}`];
  const run = async (
    [runtime, ...args]: Command,
    { setUp = "", ...options }: Partial<ConnectOptions> & { readonly setUp?: string },
    env = {},
  ) => {
    const call = `${setUp}; await globalThis.run(${JSON.stringify({ endpoints, ...options })});`;
    const path = site.files.write("program.mjs", `${script}\n${call}`);
    direct.connections = proxy.tunnels = 0;
    await using program = new Program(runtime, [...args, path], { env: { ...NO_PROXIES, ...env } });
    assertEquals((await program.ended).code, 0, program.stderr);
    return program.stdout.trim();
  };
  return Object.assign(stack, { site, direct, proxy, run, tls: { ca: site.read("ca.crt") } });
}

const RUNTIMES = [
  { name: "Deno", options: heavy, command: deno(), variable: "DENO_CERT" },
  { name: "Node", options: needs("node"), command: ["node"], variable: "NODE_EXTRA_CA_CERTS" },
] as const;

for (const { name, options, command, variable } of RUNTIMES) {
  Deno.test(
    options.prefix +
      `in ${name}, one TLS WebSocket carries all requests and does not keep the script from exiting`,
    options,
    async () => {
      await using stage = await openSite();
      const { site, direct, run, tls } = stage;
      assertEquals([await run(command, { tls }), direct.connections], ["done", 1]);
      const env = { [variable]: site.path("ca.crt") };
      assertEquals([await run(command, {}, env), direct.connections], ["done", 1]);
    },
  );

  Deno.test(
    options.prefix +
      `in ${name}, the WebSocket rejects a certificate with the wrong CA or host name`,
    options,
    async () => {
      await using stage = await openSite();
      await using other = new InProcessCluster();
      await using misnamed = await relayTo(stage.direct.port, "127.0.0.2");
      const endpoints = [`https://127.0.0.2:${misnamed.port}`];
      const wrong = [{}, { tls: { ca: other.read("ca.crt") } }, { tls: stage.tls, endpoints }];
      for (const options of wrong) {
        assertMatch(
          await stage.run(command, { ...options, timeoutMs: 1_000 }),
          /^KvError: Gave up/,
        );
      }
    },
  );

  Deno.test(
    options.prefix + `in ${name}, the WebSocket presents the client certificate`,
    options,
    async () => {
      await using stage = await openSite((site) => site.closed);
      const { site, direct, run, tls } = stage;
      const root = site.connect({ url: `https://localhost:${direct.port}` }, {
        tls,
        token: site.root,
      });
      await root.auth.putRole("writer", { read: [""], write: [""] });
      await root.auth.bindCertificate("client", { roles: ["writer"] });
      assertMatch(await run(command, { tls }), /^KvError/);
      assertEquals(await run(command, { tls: site.certificates("client") }), "done");
      // Deno first tries a connection that it can call off.
      assertEquals(direct.connections, name === "Deno" ? 2 : 1);
    },
  );
}

/** Scripts that replace the global class by one that throws. */
const MOCKS = [
  `globalThis.WebSocket = new Proxy(WebSocket, { construct() { throw "mocked"; } })`,
  `globalThis.WebSocket = class extends EventTarget { constructor() { throw "mocked"; } }`,
];

for (const { name, options, command } of RUNTIMES) {
  Deno.test(
    options.prefix + `in ${name}, the client dials through a mocked global WebSocket`,
    options,
    async () => {
      await using stage = await openSite();
      for (const setUp of MOCKS) {
        assertEquals([await stage.run(command, { setUp, timeoutMs }), stage.direct.connections], [
          "mocked",
          0,
        ]);
      }
    },
  );
}

for (const { name, options, command } of RUNTIMES.slice(1)) {
  Deno.test(
    options.prefix + `in ${name}, an undici interceptor sees the client's requests`,
    options,
    async () => {
      await using stage = await openSite();
      // Node installs its dispatcher when it loads the classes of fetch.
      const setUp = `new Response();
      for (const version of [1, 2]) {
        const key = Symbol.for("undici.globalDispatcher." + version);
        globalThis[key] &&= globalThis[key].compose(() => (request, handler) => {
          console.log("intercepted");
          process.exit();
        });
      }`;
      const env = { NODE_EXTRA_CA_CERTS: stage.site.path("ca.crt") };
      const printed = await stage.run(command, { setUp, timeoutMs }, env);
      assertEquals([printed, stage.direct.connections], ["intercepted", 0]);
    },
  );
}

Deno.test(
  "in a browser-like scope, an idle WebSocket stays open until its keep-alive timer closes it",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const { url } = await site.start({ data: ":memory:" });
    const sockets: WebSocket[] = [];
    const kept = Promise.withResolvers<() => void>();
    const scope = { fetch, run: (_: ConnectOptions) => Promise.resolve() };
    const globals = {
      globalThis: scope,
      console: { log: (outcome: string) => assertEquals(outcome, "done") },
      WebSocket: class extends WebSocket {
        readonly number = sockets.push(this);
      },
      setTimeout(ring: () => void, delayMs: number) {
        if (delayMs === UNREFERENCED_SOCKET_IDLE_MS_MAX - REFERENCED_SOCKET_IDLE_MS_MAX) {
          kept.resolve(ring);
        }
        return delayMs <= REFERENCED_SOCKET_IDLE_MS_MAX
          ? setTimeout(ring, delayMs)
          : { unref() {} };
      },
    };
    const script = await bundle(new URL("./sockets_program.ts", import.meta.url));
    new Function(...Object.keys(globals), script)(...Object.values(globals));
    await scope.run({ endpoints: [url], timeoutMs });
    const socket = sockets.at(-1)!;
    const closed = once(socket, "close");
    const ring = await Promise.race([kept.promise, closed.then(() => null)]);
    assertEquals(socket.readyState, WebSocket.OPEN);
    ring!();
    assertEquals(socket.readyState, WebSocket.CLOSING);
    await closed;
  },
);

Deno.test(
  "[system] in Node, the client ignores a WebSocket polyfill and uses its own socket",
  needs("node"),
  async () => {
    await using stage = await openSite();
    const env = { NODE_EXTRA_CA_CERTS: stage.site.path("ca.crt") };
    const polyfill = `class { constructor() { throw "used"; } ping() {} }`;
    const asInNextJs = `Object.defineProperty(globalThis, "WebSocket", { get: () => ${polyfill} })`;
    for (const setUp of [asInNextJs, `globalThis.WebSocket = ${polyfill}`]) {
      assertEquals([await stage.run(["node"], { setUp }, env), stage.direct.connections], [
        "done",
        1,
      ]);
    }
  },
);

Deno.test(
  "[system] in a runtime that identifies as Bun, the client uses the global WebSocket only without TLS",
  needs("node"),
  async () => {
    await using stage = await openSite();
    const env = { NODE_EXTRA_CA_CERTS: stage.site.path("ca.crt") };
    const setUp = `globalThis.Bun = {}; ${MOCKS[1]};
    Object.defineProperty(globalThis, "navigator", { value: { userAgent: "Bun/1.3" } })`;
    assertEquals(await stage.run(["node"], { setUp }, env), "done");
    const endpoints = [`http://localhost:${stage.direct.port}`];
    assertEquals(await stage.run(["node"], { setUp, endpoints, timeoutMs }, env), "mocked");
  },
);

Deno.test("[system] in Deno, WebSockets honour HTTPS_PROXY and NO_PROXY", slow, async () => {
  await using stage = await openSite();
  const { direct, proxy, run, tls } = stage;
  const env = { HTTPS_PROXY: `http://127.0.0.1:${proxy.port}` };
  for (const permission of ["--allow-env", "--allow-env=HTTPS_PROXY"]) {
    assertEquals([await run(deno(permission), { tls, timeoutMs }, env), direct.connections], [
      "done",
      0,
    ]);
  }
  const endpoints = [`https://127.0.0.1:${direct.port}`];
  for (
    const [entry, options] of [["*", {}], ["a, localhost", {}], ["127.0.0.0/8", {
      endpoints,
    }]] as const
  ) {
    const printed = await run(deno("--allow-env"), { tls, ...options }, {
      ...env,
      NO_PROXY: entry,
    });
    assertEquals([printed, direct.connections, proxy.tunnels], ["done", 1, 0], entry);
  }
  // Without the permission for the variables, a node that only the proxy reaches still serves.
  await using closed = await relayTo(null);
  assertEquals(
    await run(deno(), { tls, timeoutMs, endpoints: [`https://localhost:${closed.port}`] }, env),
    "done",
  );
});

Deno.test(
  "[system] in Node, WebSockets honour HTTPS_PROXY with NODE_USE_ENV_PROXY",
  needs("node"),
  async () => {
    await using stage = await openSite();
    const { site, direct, proxy, run } = stage;
    const env = {
      HTTPS_PROXY: `http://127.0.0.1:${proxy.port}`,
      https_proxy: `http://127.0.0.1:${proxy.port}`,
      NODE_USE_ENV_PROXY: "1",
      NODE_EXTRA_CA_CERTS: site.path("ca.crt"),
    };
    assertEquals([await run(["node"], { timeoutMs }, env), direct.connections], ["done", 0]);
    assert(proxy.tunnels > 0);
  },
);

Deno.test(
  "in Deno, a request to a host without net permission fails with NotCapable",
  heavy,
  async () => {
    await using stage = await openSite();
    const command = deno().with(-1, "--allow-net=127.0.0.9") as unknown as Command;
    assertMatch(await stage.run(command, { tls: stage.tls }), /^NotCapable/);
  },
);

const SOCKETS = import.meta.resolve("@raftkv/client/runtime");

/** Runs a script in which `open(url)` dials as a client does, and returns its output. */
async function evaluate(script: string): Promise<string> {
  const start = `import { denoSocketOpener } from "${SOCKETS}";
    const open = (url) => denoSocketOpener(undefined, () => ({}))(url, "raftkv.v1");`;
  await using program = new Program(Deno.execPath(), ["eval", start + script], { env: NO_PROXIES });
  assertEquals((await program.ended).code, 0, program.stderr);
  return program.stdout.trim();
}

Deno.test("[system] in Deno, a socket has TCP_NODELAY", needs(LINUX), async () => {
  await using site = new InProcessCluster();
  const { url } = await site.start({ data: ":memory:" });
  const printed = await evaluate(`
    const { getsockopt } = Deno.dlopen("libc.so.6", {
      getsockopt: { parameters: ["i32", "i32", "i32", "buffer", "buffer"], result: "i32" },
    }).symbols;
    const socket = open("${url.replace("http", "ws")}/v1/ws");
    await new Promise((resolve) => socket.addEventListener("open", resolve));
    const [IPPROTO_TCP, TCP_NODELAY, value] = [6, 1, new Int32Array(1)];
    for (let descriptor = 0; descriptor < 256; descriptor++) {
      const status = getsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, value, Uint32Array.of(4));
      if (status === 0) console.log(value[0]);
    }
    socket.close();`);
  assertEquals(printed, "1");
});

Deno.test(
  "[system] in Deno, abandoned TLS dials to a frozen node do not leak file descriptors",
  needs(LINUX),
  async () => {
    const printed = await evaluate(`
    const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const countOpen = () => [...Deno.readDirSync("/proc/self/fd")].length;
    const before = countOpen();
    for (let count = 0; count < 50; count++) {
      const socket = open("wss://127.0.0.1:" + listener.addr.port);
      await (await listener.accept()).read(new Uint8Array(1));
      socket.close();
      await new Promise((resolve) => setImmediate(resolve));
    }
    console.log(countOpen() - before - 50);`);
    assertLess(Number(printed), 10);
  },
);

Deno.test(
  "idle sockets of unclosed one-off clients are capped, and a long-lived client keeps its newest socket",
  heavy,
  async () => {
    const idle = import.meta.resolve("../../../client/runtime/idle_sockets.ts");
    const printed = await evaluate(`
    import { idleSocketCloser } from "${idle}";
    const closed = [];
    const rest = (keep, name) =>
      keep({ addEventListener() {}, close: () => closed.push(name) }, "ws://n1").setReferenced(false);
    const lasting = idleSocketCloser();
    for (let count = 0; count < 100; count++) rest(idleSocketCloser(), "once");
    for (const name of ["first", "second"]) rest(lasting, name);
    // Timers of the same delay ring in their order.
    await new Promise((resolve) => setTimeout(resolve, ${REFERENCED_SOCKET_IDLE_MS_MAX}));
    console.log(closed.length, closed.at(-1));`);
    assertEquals(printed, "69 first");
  },
);
