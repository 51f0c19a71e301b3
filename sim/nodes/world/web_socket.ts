// A WebSocket client over the virtual network (RFC 6455). Simulated nodes use it to dial their
// peers, and clients to dial nodes. The server side is the node's production code.

import { concatBytes } from "@raftkv/core/bytes";
import type { Network } from "./network.ts";
import type { Process } from "./process.ts";
import type { Socket } from "./socket.ts";
import { decodeBigEndianUint, encodeRequestHead, SocketReader } from "./socket_reader.ts";

/** An event of a `VirtualWebSocket`. All types of events share these fields. */
interface SocketEvent {
  readonly data: unknown;
  readonly code: number;
  readonly message: string;
}

/** A WebSocket with the part of the `ws` package's interface that peers and clients use. */
export class VirtualWebSocket {
  /** Ignored. Binary messages are always `Uint8Array`s. */
  binaryType = "nodebuffer";
  readyState: number = CONNECTING;
  readonly #process: Process;
  readonly #listeners: { readonly type: string; readonly listen: (event: SocketEvent) => void }[] =
    [];
  #socket: Socket | null = null;

  constructor(
    network: Network,
    process: Process,
    { url, protocol }: { readonly url: string; readonly protocol?: string },
  ) {
    this.#process = process;
    void this.#run(network, new URL(url), protocol);
  }

  get bufferedAmount(): number {
    return this.#socket?.bufferedBytes ?? 0;
  }

  addEventListener(type: string, listen: (event: SocketEvent) => void): void {
    this.#listeners.push({ type, listen });
  }

  /** Adds a listener for pongs, or for `read`, which fires before each read from the socket. */
  on(type: "pong" | "read", listen: () => void): void {
    this.addEventListener(type, listen);
  }

  pong(): void {
    if (this.readyState === OPEN) this.#sendFrame(OPCODE.pong, new Uint8Array());
  }

  send(data: string | Uint8Array): void {
    if (this.readyState !== OPEN) return;
    if (typeof data === "string") this.#sendFrame(OPCODE.text, new TextEncoder().encode(data));
    else this.#sendFrame(OPCODE.binary, data);
  }

  /** Starts the closing handshake. */
  close(code: number = CLOSE_CODE.normal): void {
    if (this.readyState === CONNECTING) return this.terminate();
    if (this.readyState !== OPEN) return;
    this.readyState = CLOSING;
    this.#sendFrame(OPCODE.close, Uint8Array.of(code >> 8, code));
    this.#process.after(CLOSE_HANDSHAKE_TIMEOUT_MS, () => this.terminate());
  }

  /** Closes the connection at once. */
  terminate(): void {
    this.#end(CLOSE_CODE.abnormal);
  }

  async #run(network: Network, url: URL, protocol?: string): Promise<void> {
    const frames = this.#frames(network, url, protocol);
    for (;;) {
      const next = await frames.next().catch((error: Error) => this.#fail(error));
      if (next === undefined || next.done === true || this.readyState === CLOSED) return;
      if (next.value !== "open") this.#onFrame(next.value);
      else {
        this.readyState = OPEN;
        this.#emit("open", {});
      }
    }
  }

  async *#frames(network: Network, url: URL, protocol?: string): AsyncGenerator<Frame | "open"> {
    const socket = this.#socket = await network.connect(this.#process, url);
    if (this.readyState === CLOSED) return socket.close();
    const headers = new Headers(UPGRADE_HEADERS);
    if (protocol !== undefined) headers.set("sec-websocket-protocol", protocol);
    socket.send(encodeRequestHead("GET", url, headers));
    const reader = new SocketReader(socket);
    const { status } = await reader.head();
    if (status !== 101) throw new Error(`Unexpected server response: ${status}`);
    yield "open";
    reader.onDrained = () => this.#emit("read", {});
    for (;;) yield await readFrame(reader);
  }

  #onFrame({ opcode, payload }: Frame): void {
    if (opcode === OPCODE.binary) this.#emit("message", { data: payload });
    else if (opcode === OPCODE.text) {
      this.#emit("message", { data: new TextDecoder().decode(payload) });
    } else if (opcode === OPCODE.ping) this.#sendFrame(OPCODE.pong, payload);
    else if (opcode === OPCODE.pong) this.#emit("pong", {});
    else if (opcode === OPCODE.close) {
      if (this.readyState === OPEN) this.#sendFrame(OPCODE.close, payload.subarray(0, 2));
      this.#end(payload.length < 2 ? CLOSE_CODE.noStatus : payload[0]! << 8 | payload[1]!);
    }
  }

  /**
   * Sends a frame. A client must mask its frames, and a mask of zeros leaves the payload as it is.
   */
  #sendFrame(opcode: number, payload: Uint8Array): void {
    const { length } = payload;
    const size = length < 126
      ? [MASK_BIT | length]
      : length < 65_536
      ? [MASK_BIT | 126, length >> 8, length]
      : [MASK_BIT | 127, 0, 0, 0, 0, length >> 24, length >> 16, length >> 8, length];
    this.#socket?.send(
      concatBytes([Uint8Array.of(FIN_BIT | opcode, ...size, 0, 0, 0, 0), payload]),
    );
  }

  #fail({ message }: Error): undefined {
    if (this.readyState === CONNECTING) this.#emit("error", { message });
    this.#end(CLOSE_CODE.abnormal);
  }

  #end(code: number): void {
    if (this.readyState === CLOSED) return;
    this.readyState = CLOSED;
    this.#socket?.close();
    this.#process.after(0, () => this.#emit("close", { code }));
  }

  #emit(type: string, fields: Partial<SocketEvent>): void {
    const event = { data: null, code: 0, message: "", ...fields };
    for (const listener of this.#listeners) if (listener.type === type) listener.listen(event);
  }
}

/** One frame. It always holds a whole message, because a node never fragments one. */
interface Frame {
  readonly opcode: number;
  readonly payload: Uint8Array;
}

async function readFrame(reader: SocketReader): Promise<Frame> {
  const [first = 0, short = 0] = await reader.bytes(2);
  const length = short < 126
    ? short
    : decodeBigEndianUint(await reader.bytes(short === 126 ? 2 : 8));
  return { opcode: first & 0x0f, payload: await reader.bytes(length) };
}

const CONNECTING = 0;
const OPEN = 1;
const CLOSING = 2;
const CLOSED = 3;
const CLOSE_CODE = { normal: 1_000, noStatus: 1_005, abnormal: 1_006 } as const;
const OPCODE = { text: 1, binary: 2, close: 8, ping: 9, pong: 10 } as const;
const FIN_BIT = 0x80;
const MASK_BIT = 0x80;
const CLOSE_HANDSHAKE_TIMEOUT_MS = 30_000;

const UPGRADE_HEADERS = {
  "connection": "Upgrade",
  "upgrade": "websocket",
  "sec-websocket-key": "AAAAAAAAAAAAAAAAAAAAAA==",
  "sec-websocket-version": "13",
};
