import { assertEquals } from "@std/assert";
import { IGNORE_EVENTS, peerSocketOf, type WebSocketLike } from "../../transport/peer_socket.ts";

interface FakeEvent {
  readonly data: unknown;
  readonly code: number;
  readonly message?: string;
}

/** A standard WebSocket whose events the test fires. */
class FakeWebSocket implements WebSocketLike {
  binaryType = "blob";
  readonly bufferedAmount = 0;
  readyState = 1;
  closeCalls = 0;
  readonly #listeners = new Map<string, (event: FakeEvent) => void>();

  send(): void {}

  close(): void {
    this.closeCalls += 1;
  }

  addEventListener(
    type: string,
    listener: (event: FakeEvent) => void,
  ): void {
    this.#listeners.set(type, listener);
  }

  fire(type: string, event: Omit<FakeEvent, "data">): void {
    this.#listeners.get(type)?.({ data: null, ...event });
  }
}

Deno.test("onClose is called once even if the WebSocket fires two close events", () => {
  const webSocket = new FakeWebSocket();
  const reasons: string[] = [];
  peerSocketOf(webSocket).listen({ ...IGNORE_EVENTS, onClose: (reason) => reasons.push(reason) });
  webSocket.fire("close", { code: 1001 });
  webSocket.fire("close", { code: 1005 });
  assertEquals(reasons, ["Connection closed (1001)"]);
});

Deno.test("onClose reports the message of a preceding WebSocket error event", () => {
  const webSocket = new FakeWebSocket();
  const reasons: string[] = [];
  peerSocketOf(webSocket).listen({ ...IGNORE_EVENTS, onClose: (reason) => reasons.push(reason) });
  webSocket.fire("error", { code: 0, message: "Unexpected EOF" });
  webSocket.fire("close", { code: 1006 });
  assertEquals(reasons, ["Connection failed: Unexpected EOF"]);
});

Deno.test("terminate falls back to close on a WebSocket that has no terminate method", () => {
  const webSocket = new FakeWebSocket();
  peerSocketOf(webSocket).terminate();
  assertEquals(webSocket.closeCalls, 1);
});

Deno.test("closing a WebSocket that is still connecting is deferred until it opens", () => {
  for (const end of ["close", "terminate"] as const) {
    const webSocket = new FakeWebSocket();
    webSocket.readyState = 0;
    const socket = peerSocketOf(webSocket);
    const opened: string[] = [];
    socket.listen({ ...IGNORE_EVENTS, onOpen: () => opened.push(end) });
    socket[end]();
    assertEquals(webSocket.closeCalls, 0);
    webSocket.readyState = 1;
    webSocket.fire("open", { code: 0 });
    assertEquals([webSocket.closeCalls, opened], [1, []]);
  }
});
