// Faults of Deno's servers and WebSockets.

import { assert, assertEquals } from "@std/assert";
import { rawConnect, writeAll } from "../support/harness/protocols/raw_http.ts";
import { until } from "../support/harness/until.ts";
import { isRefusing } from "../examples/slow_request.ts";
import { LINUX, needs } from "../support/needs.ts";
import { assertFault, LOOPBACK, notingNames, resultOfScript, runScript, throws } from "./fault.ts";

const QUIET = { ...LOOPBACK, onListen() {} };

const UPGRADE = new TextEncoder().encode(
  "GET / HTTP/1.1\r\nhost: localhost\r\nconnection: upgrade\r\nupgrade: websocket\r\n" +
    "sec-websocket-version: 13\r\nsec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n",
);

const OWN_LISTENER = {
  "server/listener/http1": "one reason less for our own HTTP/1.1",
  "server/listener/http2": "one reason less for our own HTTP/2",
};

Deno.test("Deno.serve has no option for a timeout or a limit of connections", async () => {
  const names: string[] = [];
  await using _server = Deno.serve(notingNames(QUIET, names), () => new Response());
  assert(names.includes("onError"), "the test sees the options that are not given");
  assertFault(!names.some((name) => /timeout|idle|limit|max/i.test(name)), OWN_LISTENER);
});

Deno.test(
  "[system] Deno.serve stops serving when it runs out of file descriptors while accepting a connection",
  needs(LINUX),
  async () => {
    const outcome = await resultOfScript(
      `const end = (outcome) => (console.log(JSON.stringify(outcome)), Deno.exit());
    const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, () => new Response());
    server.finished.then(() => end("ended"), () => end("ended"));
    onunhandledrejection = ({ reason }) => end(/os error 24/.test(reason) ? "ended" : String(reason));
    const files = [];
    try {
      for (;;) files.push(Deno.openSync("."));
    } catch {
      // The client gets the last descriptor.
      files.pop().close();
    }
    await Deno.connect(server.addr);
    setTimeout(() => end("serves"), 60_000);`,
      { flags: ["--allow-read", "--allow-net=127.0.0.1"], limits: "ulimit -n 128" },
    );
    assert(outcome === "ended" || outcome === "serves", String(outcome));
    assertFault(outcome === "ended", OWN_LISTENER);
  },
);

Deno.test(
  "[system] a node:http2 server crashes with a use-after-free when a client sends GOAWAY",
  needs(LINUX),
  async () => {
    const { code, signal, stdout, stderr } = await runScript(
      `import { once } from "node:events";
    import { connect, createServer } from "node:http2";
    const server = createServer((_request, response) => response.end());
    await once(server.listen(0, "127.0.0.1"), "listening");
    const client = connect("http://127.0.0.1:" + server.address().port);
    const [session] = await once(server, "session");
    await once(client.request().resume(), "close");
    console.log("answered");
    client.goaway();
    await once(session, "close");
    Deno.exit();`,
      {
        flags: ["--allow-net=127.0.0.1"],
        // glibc overwrites all freed memory, so that the first use of it crashes.
        env: { GLIBC_TUNABLES: "glibc.malloc.perturb=165:glibc.malloc.tcache_count=0" },
        limits: "ulimit -c 0",
      },
    );
    assert(stdout === "answered\n" && (code === 0 || signal !== null), stderr);
    assertFault(signal !== null, { "server/listener/http2": "one reason less for our own HTTP/2" });
  },
);

Deno.test("Deno.upgradeWebSocket on a copied Request neither throws nor upgrades the connection", async () => {
  let isIgnored = false;
  await using server = Deno.serve(QUIET, (request) => {
    let response = new Response(null, { status: 400 });
    const copy = new Request(request);
    isIgnored = !throws(() => {
      ({ response } = Deno.upgradeWebSocket(copy));
      // This throws if the first call has taken the connection.
      ({ response } = Deno.upgradeWebSocket(request));
    });
    return response;
  });
  const client = new WebSocket(`ws://127.0.0.1:${server.addr.port}`);
  client.onopen = () => client.close();
  await new Promise((resolve) => client.onclose = resolve);
  assertFault(isIgnored, { "server/http/websocket_routes.ts": "isCopy can go" });
});

Deno.test("Deno.serve prints a warning if a handler reads the signal of its request", async () => {
  const { code, stderr } = await runScript(
    `const options = { hostname: "127.0.0.1", port: 0, onListen() {} };
    const server = Deno.serve(options, ({ signal }) => Response.json(signal.aborted));
    await (await fetch("http://127.0.0.1:" + server.addr.port)).text();
    await server.shutdown();`,
    { flags: ["--allow-net=127.0.0.1"], env: { NO_PROXY: "127.0.0.1" } },
  );
  assert(code === 0, stderr);
  assertFault(stderr.includes("request.signal"), {
    "server/http/etcd_routes.ts": "whenClientLeaves needs no timer",
  });
});

Deno.test("an upgraded WebSocket ignores a close() call made before its open event", async () => {
  await using server = Deno.serve(QUIET, (request) => {
    const { socket, response } = Deno.upgradeWebSocket(request);
    socket.close(4_000);
    socket.onopen = () => socket.close(4_001);
    return response;
  });
  const client = new WebSocket(`ws://127.0.0.1:${server.addr.port}`);
  const { code } = await new Promise<CloseEvent>((resolve) => client.onclose = resolve);
  assertFault(code === 4_001, { "transport/peer_socket.ts": "#closesOnOpen can go" });
});

Deno.test("an upgraded WebSocket fires its close event twice if it is closed after a TCP reset", async () => {
  let ends = 0;
  const ended = Promise.withResolvers<void>();
  const server = Deno.serve(QUIET, (request) => {
    const { socket, response } = Deno.upgradeWebSocket(request);
    socket.onopen = () => {
      // The client has not read the response, so its close is a reset.
      client.close();
      socket.close();
    };
    socket.onclose = () => {
      ends++;
      ended.resolve();
    };
    return response;
  });
  const client = await rawConnect(server.addr.port);
  await writeAll(client, UPGRADE);
  await ended.promise;
  await server.shutdown();
  assertFault(ends > 1, { "transport/peer_socket.ts": "#onClose need not drop the handlers" });
});

Deno.test("[system] Deno's WebSocket client does not set TCP_NODELAY", needs(LINUX), async () => {
  await using server = Deno.serve(QUIET, (request) => Deno.upgradeWebSocket(request).response);
  const { webSocket, both } = await resultOfScript(
    `const { getsockopt } = Deno.dlopen("libc.so.6", {
      getsockopt: { parameters: ["i32", "i32", "i32", "buffer", "buffer"], result: "i32" },
    }).symbols;
    const [IPPROTO_TCP, TCP_NODELAY] = [6, 1];
    // The option of each TCP socket of this process.
    const options = () => [...Array(256).keys()].flatMap((descriptor) => {
      const value = new Int32Array(1);
      const status = getsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, value, Uint32Array.of(4));
      return status === 0 ? [value[0]] : [];
    });
    const socket = new WebSocket("ws://127.0.0.1:${server.addr.port}");
    await new Promise((resolve, reject) => Object.assign(socket, { onopen: resolve, onerror: reject }));
    const webSocket = options();
    (await Deno.connect({ hostname: "127.0.0.1", port: ${server.addr.port} })).setNoDelay(true);
    console.log(JSON.stringify({ webSocket, both: options() }));
    Deno.exit();`,
    { flags: ["--allow-ffi", "--allow-net=127.0.0.1"], env: { NO_PROXY: "127.0.0.1" } },
  ) as { webSocket: number[]; both: number[] };
  assert(webSocket.length === 1 && both.includes(1), "the test sees the option of each socket");
  assertFault(webSocket[0] === 0, { "transport/open_mesh.ts": "one reason less to dial with ws" });
});

Deno.test("Deno.Conn.close throws when it is called twice", async () => {
  using listener = Deno.listen(LOOPBACK);
  using client = await rawConnect(listener.addr.port);
  const accepted = await listener.accept();
  accepted.close();
  assertEquals(await client.read(new Uint8Array(1)), null);
  assertFault(throws(() => accepted.close()), {
    "server/listener/connection.ts": "the catch around close can go",
  });
});

Deno.test("HttpServer.shutdown breaks a request whose body is still arriving", async () => {
  const [begun, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<boolean>()];
  const server = Deno.serve(QUIET, async (request) => {
    const text = request.text();
    begun.resolve();
    ended.resolve(await text.then(() => false, () => true));
    return new Response();
  });
  using connection = await Deno.connect({ ...LOOPBACK, port: server.addr.port });
  const send = (text: string) => connection.write(new TextEncoder().encode(text));
  await send("POST / HTTP/1.1\r\nhost: localhost\r\ncontent-length: 2\r\n\r\n");
  await begun.promise;
  const stopped = server.shutdown();
  await until("the port to close", () => isRefusing(`http://127.0.0.1:${server.addr.port}`));
  await send("hi").catch(() => {});
  const isBroken = await ended.promise;
  await stopped;
  assertFault(isBroken, {
    "examples/replicated_app/server.ts": "the wait for the handlers",
    "examples/hono_app.ts": "the same",
    "docs/guides/embedding.md": "the same",
  });
});
