// How sockets are opened and closed, as docs/websocket.md describes it.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { WEBSOCKET_LIMITS } from "../../../server/websocket/limits.ts";
import { rawConnect, rawExchange } from "../../support/harness/protocols/raw_http.ts";
import { RawSocket } from "./raw_socket.ts";
import { type NodeUnderTest, withNode } from "../ws_client.ts";

const HANDSHAKE = [
  "GET /v1/ws HTTP/1.1",
  "Host: localhost",
  "Upgrade: websocket",
  "Connection: Upgrade",
  "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==",
  "Sec-WebSocket-Version: 13",
];

/** Returns the request for a socket, with further lines that replace those of the same name. */
function handshake(...lines: readonly string[]): string {
  const names = lines.map((line) => line.split(":")[0]);
  const kept = HANDSHAKE.filter((line) => !names.includes(line.split(":")[0]));
  return [...kept, ...lines, "", ""].join("\r\n");
}

/** Returns the head of the answer to an accepted request. */
async function acceptedBy({ listener }: NodeUnderTest, request: string): Promise<string> {
  using connection = await rawConnect(listener.port);
  await connection.write(new TextEncoder().encode(request));
  let text = "";
  while (!text.includes("\r\n\r\n")) {
    const bytes = new Uint8Array(1_024);
    text += new TextDecoder().decode(bytes.subarray(0, await connection.read(bytes) ?? 0));
  }
  return text.slice(0, text.indexOf("\r\n\r\n") + 2);
}

Deno.test("the handshake selects the raftkv.v1 subprotocol only if the client offers it", () =>
  withNode(async (node) => {
    const offers = [
      "raftkv.v1",
      "x,raftkv.v1",
      "x, raftkv.v1",
      "raftkv.v1 ,,x",
      "raftkv.v1,raftkv.v1",
    ];
    for (const offer of offers) {
      const head = await acceptedBy(node, handshake(`Sec-WebSocket-Protocol: ${offer}`));
      assertStringIncludes(head, "HTTP/1.1 101 ");
      assertStringIncludes(head, "\r\nSec-WebSocket-Protocol: raftkv.v1\r\n", offer);
    }
    const head = await acceptedBy(node, handshake("Upgrade: h2c, WebSocket"));
    assertStringIncludes(head, "HTTP/1.1 101 ");
    assertEquals(head.includes("Sec-WebSocket-Protocol"), false);
  }));

Deno.test("a handshake with a bad subprotocol, version or key gets 400 with the reason", () =>
  withNode(async (node) => {
    const wrong = {
      "Sec-WebSocket-Protocol: x": "Use raftkv.v1",
      "Sec-WebSocket-Protocol: raftkv.v2, RAFTKV.V1": "Use raftkv.v1",
      "Sec-WebSocket-Version: 8": "Sec-WebSocket-Version is 13",
      "Sec-WebSocket-Key: x": "Sec-WebSocket-Key",
    };
    for (const [line, reason] of Object.entries(wrong)) {
      const { status, text } = await rawExchange(node.listener.port, handshake(line));
      assertEquals(status, 400, line);
      assertStringIncludes(text, "\r\nsec-websocket-version: 13\r\n");
      const { error } = JSON.parse(text.slice(text.indexOf("\r\n\r\n")));
      assertEquals(error.code, "invalid_argument");
      assertStringIncludes(error.message, reason);
    }
  }));

/** Each code of the document, and what makes the node close with it. */
const CAUSES: Readonly<Record<string, (socket: RawSocket, node: NodeUnderTest) => unknown>> = {
  1002: (socket) => socket.frame(0xf1, bytesOf("{}")),
  1003: (socket) => socket.frame(0x82, bytesOf("{}")),
  1007: (socket) => socket.frame(0x81, Uint8Array.of(0x22, 0xff, 0x22)),
  1008: (socket) => {
    // While the node reads a long frame, a part in each turn, many others arrive.
    const [long, short] = [1_048_576, 100];
    const bytes = new Uint8Array(14 + long + short * 8).fill(0x20);
    bytes.set([0x81, 0xff, 0, 0, 0, 0, 0, long >> 16, 0, 0, 0, 0, 0, 0]);
    for (let at = 14 + long; at < bytes.length; at += 8) {
      bytes.set([0x81, 0x82, 0, 0, 0, 0, ...bytesOf("{}")], at);
    }
    return socket.write(bytes);
  },
  1009: (socket) => socket.frame(0x81, new Uint8Array(WEBSOCKET_LIMITS.messageBytesMax + 1)),
  1011: (socket, { service }) => {
    service.events.history.keysAt = () => {
      throw new Error("The history is broken");
    };
    return socket.send({ id: 1, op: "watch", prefix: "", revision: 1 });
  },
  1012: (_socket, { connections }) => connections.close(),
};

const bytesOf = (text: string) => new TextEncoder().encode(text);

for (const [code, cause] of Object.entries(CAUSES)) {
  Deno.test(`a node closes a socket with ${code} for the documented reason`, () =>
    withNode(async (node) => {
      using socket = await RawSocket.open(node.url);
      const closed = socket.closeCode();
      await cause(socket, node);
      assertEquals(await closed, Number(code));
    }, {
      limits: { ...WEBSOCKET_LIMITS, requestBytesMax: 1_000 },
      internalErrors: code === "1011" ? 1 : 0,
    }));
}

Deno.test("a node that has not joined its cluster yet closes sockets with 1013", async () => {
  await using site = new InProcessCluster({ security: "none" });
  const stop = new AbortController();
  const started = site.startAt("n1", { join: site.url("vacant") }, { signal: stop.signal });
  const failed = started.then(() => "started", () => "stopped");
  using socket = await until("the port", () => RawSocket.open(site.url("n1")));
  assertEquals(await socket.closeCode(), 1013);
  stop.abort();
  assertEquals(await failed, "stopped");
});

Deno.test("docs/websocket.md lists every close code that a node uses", () => {
  const text = Deno.readTextFileSync(new URL("../../../docs/websocket.md", import.meta.url));
  const [, section = ""] = text.split("\n## Closing\n");
  const codes = [...section.matchAll(/^\| `(\d+)`/gm)].map(([, code]) => code);
  assertEquals(codes, [...Object.keys(CAUSES), "1013"]);
});
