import { assertEquals } from "@std/assert";
import { fileURLToPath } from "node:url";
import { PEER_PATH, type PeerSocket } from "@raftkv/transport";
import { EventLog } from "../support/transport/transport_cases.ts";
import { Socket } from "node:net";
import { dialWs } from "../../transport/open_mesh.ts";
import { IGNORE_EVENTS } from "../../transport/peer_socket.ts";
import { listenNative, listenWs, type LoopbackNode, startNode } from "./loopback.ts";
import { nodeId } from "./virtual.ts";
import { Ports } from "../support/harness/ports.ts";
import { unlessWindows } from "../support/windows.ts";

const A = nodeId("a");
const B = nodeId("b");

interface Pair {
  readonly a: LoopbackNode & { readonly log: EventLog };
  readonly b: LoopbackNode & { readonly log: EventLog };
}

async function linkedPair(port = 0): Promise<Pair> {
  const [aLog, bLog] = [new EventLog(), new EventLog()];
  const a = { ...await startNode(A, { events: aLog }), log: aLog };
  const b = { ...await startNode(B, { events: bLog, port }), log: bLog };
  b.mesh.setPeers([a.member]);
  a.mesh.setPeers([b.member]);
  await aLog.until("up at a", () => a.mesh.isUp(B));
  await bLog.until("up at b", () => b.mesh.isUp(A));
  return { a, b };
}

/** Resolves when the other end has closed the socket. */
function closed(socket: PeerSocket): Promise<string> {
  const { promise, resolve } = Promise.withResolvers<string>();
  socket.listen({ ...IGNORE_EVENTS, onClose: resolve });
  return promise;
}

// With Nagle's algorithm a second frame waits 40 ms for the acknowledgement of the first.
Deno.test("a dialed socket turns Nagle's algorithm off", async () => {
  const listener = await listenNative((socket) => socket.listen(IGNORE_EVENTS), 0);
  const { setNoDelay } = Socket.prototype;
  using stack = new DisposableStack();
  stack.defer(() => Socket.prototype.setNoDelay = setNoDelay);
  let isOff = false;
  Socket.prototype.setNoDelay = function (noDelay = true) {
    if (this.remotePort === listener.port) isOff = noDelay;
    return setNoDelay.call(this, noDelay);
  };
  const socket = dialWs(`ws://127.0.0.1:${listener.port}${PEER_PATH}`);
  await new Promise<void>((resolve) => socket.listen({ ...IGNORE_EVENTS, onOpen: resolve }));
  const end = closed(socket);
  socket.close();
  await end;
  await listener.close();
  assertEquals(isOff, true);
});

for (const [role, victim, survivor] of [["acceptor", B, A], ["dialer", A, B]] as const) {
  const name = `a killed ${role} is detected by the socket closing, not by the keepalive timeout`;
  Deno.test(name, unlessWindows("closeAtKill"), async () => {
    const log = new EventLog();
    const node = await startNode(survivor, { events: log });
    const child = new Deno.Command(Deno.execPath(), {
      args: [
        "run",
        "--no-check",
        "--allow-net=127.0.0.1",
        "--allow-env",
        fileURLToPath(new URL("./killable_node.ts", import.meta.url)),
        survivor < victim ? "b" : "a",
        survivor,
        node.member.url,
      ],
      stdout: "piped",
    }).spawn();
    const { value } = await child.stdout.pipeThrough(new TextDecoderStream()).values().next();
    node.mesh.setPeers([{ id: victim, url: `http://127.0.0.1:${String(value).trim()}` }]);
    await log.until("up", () => node.mesh.isUp(victim));
    child.kill("SIGKILL");
    await log.until("down", () => log.count("down") > 0 && !node.mesh.isUp(victim));
    assertEquals(log.changes.filter((change) => change.includes("silent")), []);
    await child.status;
    await node.close();
  });
}

Deno.test("a link reconnects automatically after the accepting node restarts on the same port", async () => {
  using ports = new Ports();
  const { a, b } = await linkedPair(ports.numbers[0]);
  await b.close();
  await a.log.until("down at a", () => a.log.count("down b") === 1);
  const log = new EventLog();
  const again = await startNode(B, { events: log, port: b.port });
  again.mesh.setPeers([a.member]);
  await log.until("up at b", () => log.count("up a") === 1);
  await a.log.until("up at a", () => a.log.count("up b") === 2);
  a.mesh.send(B, Uint8Array.of(5));
  await log.until("a message", () => log.messages.length === 1);
  await a.close();
  await again.close();
});

for (const [name, listen] of [["native", listenNative], ["ws", listenWs]] as const) {
  Deno.test(`an oversize frame closes the link without being delivered, and the link reconnects (${name} listener)`, async () => {
    const [aLog, bLog] = [new EventLog(), new EventLog()];
    const a = await startNode(A, { events: aLog, listen });
    const b = await startNode(B, { events: bLog, listen });
    b.mesh.setPeers([a.member]);
    a.mesh.setPeers([b.member]);
    for (const sender of [a, b]) {
      await aLog.until("up at a", () => a.mesh.isUp(B));
      await bLog.until("up at b", () => b.mesh.isUp(A));
      const receiver = sender === a ? { log: bLog, peer: "a" } : { log: aLog, peer: "b" };
      const before = receiver.log.count(`down ${receiver.peer}`);
      const frame = new Uint8Array(5_000_000).fill(0x11);
      for (const socket of sender.sockets) socket.send(frame);
      await receiver.log.until("down", () => receiver.log.count(`down ${receiver.peer}`) > before);
      assertEquals(receiver.log.messages.length, 0);
    }
    await aLog.until("up again at a", () => a.mesh.isUp(B));
    await bLog.until("up again at b", () => b.mesh.isUp(A));
    await a.close();
    await b.close();
  });

  Deno.test(`a text frame, an empty frame or a truncated hello closes the connection (${name} listener)`, async () => {
    const log = new EventLog();
    const node = await startNode(B, { events: log, listen });
    for (const nonsense of ["GET / HTTP/1.1", new Uint8Array(), new Uint8Array(266)]) {
      const socket = new WebSocket(node.member.url.replace("http", "ws") + PEER_PATH);
      const { promise, resolve } = Promise.withResolvers<void>();
      socket.onopen = () => socket.send(nonsense);
      socket.onclose = () => resolve();
      await promise;
    }
    assertEquals(log.changes, []);
    await node.close();
  });
}

Deno.test("nodes with different secrets do not connect, and the dialer reports bad_proof", async () => {
  const [aLog, bLog] = [new EventLog(), new EventLog()];
  const a = await startNode(A, { events: aLog, secret: "one" });
  const b = await startNode(B, { events: bLog, secret: "two" });
  b.mesh.setPeers([a.member]);
  a.mesh.setPeers([b.member]);
  await aLog.until("a refusal", () => aLog.changes.length > 0);
  assertEquals([aLog.changes, bLog.changes], [["down b: Refused the peer: bad_proof"], []]);
  await a.close();
  await b.close();
});

Deno.test("dialing an HTTP server that has no peer endpoint reports its 404 as the failure reason", async () => {
  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () => new Response("no such page", { status: 404 }),
  );
  const log = new EventLog();
  const node = await startNode(A, { events: log });
  node.mesh.setPeers([{ id: B, url: `http://127.0.0.1:${server.addr.port}` }]);
  await log.until("a failure", () => log.changes.length > 0);
  assertEquals(log.changes, ["down b: Connection failed: Unexpected server response: 404"]);
  await node.close();
  await server.shutdown();
});
