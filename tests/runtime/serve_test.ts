// Faults of `Deno.serve` and of its WebSockets.

import { assert, assertEquals } from "@std/assert";
import { rawConnect } from "../../tools/harness/raw_http.ts";
import { LINUX, needs } from "../support/needs.ts";
import { assertFault, LOOPBACK, notingNames, resultOfScript, throws } from "./fault.ts";

const QUIET = { ...LOOPBACK, onListen() {} };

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

needs(LINUX).test("Deno.serve ends when it has no file descriptor for a client", async () => {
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
});

Deno.test("Deno.upgradeWebSocket neither refuses nor upgrades the copy of a request", async () => {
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

Deno.test("an upgraded WebSocket ignores a close before it is open", async () => {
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

Deno.test("a connection throws when it is closed twice", async () => {
  using listener = Deno.listen(LOOPBACK);
  using client = await rawConnect(listener.addr.port);
  const accepted = await listener.accept();
  accepted.close();
  assertEquals(await client.read(new Uint8Array(1)), null);
  assertFault(throws(() => accepted.close()), {
    "server/listener/connection.ts": "the catch around close can go",
  });
});
