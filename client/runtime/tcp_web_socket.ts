// A WebSocket client on a TCP connection (RFC 6455). The built-in classes do not suffice: Deno's has no
// TCP_NODELAY, Node's accepts no certificates, and neither lets a process exit while it is open.

import { encodeFrame, type Frame, FrameReader, joinChunks, OPCODES } from "./frames.ts";
import type { ClientSocket } from "../connection/socket.ts";
import type { Dial, TcpConnection } from "./network.ts";

/**
 * The fixed text that a server appends to the handshake's key before hashing it, to prove that it
 * speaks WebSocket.
 */
const HANDSHAKE_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
/** The size limit of the status line and headers of the handshake's response. */
const HEAD_BYTES_MAX = 16_384;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

type Listener = (event: { readonly data: unknown }) => void;

/**
 * A minimal WebSocket client for text messages. Any failure closes it without a reason; the client
 * then learns the cause from its fallback to HTTP.
 */
export class TcpWebSocket implements ClientSocket {
  readonly #listeners: { readonly type: string; readonly listener: Listener }[] = [];
  readonly #closing = new AbortController();
  /** The TCP connection; undefined until the server has accepted the handshake, and after the close. */
  #connection: TcpConnection | undefined;
  /** The payloads received so far of a fragmented message. */
  #fragments: Uint8Array[] = [];

  constructor(url: URL, { protocol, dial }: { readonly protocol: string; readonly dial: Dial }) {
    void this.#run(url, { protocol, dial }).catch(() => {}).then(() => this.close());
  }

  addEventListener(type: string, listener: Listener): void {
    this.#listeners.push({ type, listener });
  }

  send(text: string): void {
    this.#connection?.write(encodeFrame(OPCODES.text, encoder.encode(text)));
  }

  setReferenced(isReferenced: boolean): void {
    if (isReferenced) this.#connection?.ref();
    else this.#connection?.unref();
  }

  /**
   * Closes the socket at once, without waiting for the server's close frame, which a frozen node
   * would never send.
   */
  close(): void {
    if (this.#closing.signal.aborted) return;
    this.#connection?.write(encodeFrame(OPCODES.close, Uint8Array.of(1000 >> 8, 1000 & 0xff)));
    this.#connection = undefined;
    this.#closing.abort();
    this.#emit("close");
  }

  async #run(url: URL, { protocol, dial }: { protocol: string; dial: Dial }): Promise<void> {
    const { signal } = this.#closing;
    const connection = await dial(url, signal);
    const chunks = connection.chunks[Symbol.asyncIterator]();
    const next = async () => {
      const { done, value } = await chunks.next();
      if (done === true || signal.aborted) throw new Error("Cannot read: The connection has ended");
      return value;
    };
    const key = crypto.getRandomValues(new Uint8Array(16)).toBase64();
    connection.write(encoder.encode(formatHandshakeRequest(url, { key, protocol })));
    const [{ head, rest }, digest] = await Promise.all([
      readHead(next),
      crypto.subtle.digest("SHA-1", encoder.encode(key + HANDSHAKE_GUID)),
    ]);
    const proof = /^sec-websocket-accept:(.*)$/im.exec(head)?.[1]?.trim();
    const isAccepted = head.startsWith("HTTP/1.1 101") &&
      proof === new Uint8Array(digest).toBase64();
    if (!isAccepted || signal.aborted) return;
    this.#connection = connection;
    this.#emit("open");
    const reader = new FrameReader();
    for (let chunk = rest;; chunk = await next()) {
      for (const frame of reader.read(chunk)) if (!signal.aborted) this.#onFrame(frame);
      // An event without data tells that a large message is arriving, and the node is not silent.
      if (reader.isInFrame || this.#fragments.length > 0) this.#emit("message");
    }
  }

  #onFrame({ isFinal, opcode, payload }: Frame): void {
    const expected = this.#fragments.length === 0 ? OPCODES.text : OPCODES.continuation;
    if (opcode === OPCODES.ping) this.#connection?.write(encodeFrame(OPCODES.pong, payload));
    else if (opcode === expected) {
      this.#fragments.push(payload);
      if (isFinal) this.#emit("message", decoder.decode(joinChunks(this.#fragments.splice(0))));
    } else if (opcode !== OPCODES.pong) this.close();
  }

  #emit(type: string, data?: string): void {
    for (const each of this.#listeners) if (each.type === type) each.listener({ data });
  }
}

/** Returns a socket whose dial fails, so that the client uses HTTP. */
export function failingSocket(url: string): ClientSocket {
  const dial = () => Promise.reject(new Error("Cannot use a WebSocket, only HTTP"));
  return new TcpWebSocket(new URL(url), { protocol: "", dial });
}

function formatHandshakeRequest(
  url: URL,
  { key, protocol }: { key: string; protocol: string },
): string {
  return [
    `GET ${url.pathname} HTTP/1.1`,
    `Host: ${url.host}`,
    "Connection: Upgrade",
    "Upgrade: websocket",
    "Sec-WebSocket-Version: 13",
    `Sec-WebSocket-Key: ${key}`,
    `Sec-WebSocket-Protocol: ${protocol}`,
    "\r\n",
  ].join("\r\n");
}

/**
 * Reads the status line and headers of an HTTP response. Also returns the bytes that arrived after
 * them.
 */
async function readHead(
  next: () => Promise<Uint8Array>,
): Promise<{ readonly head: string; readonly rest: Uint8Array }> {
  for (let head = ""; head.length <= HEAD_BYTES_MAX;) {
    const chunk = await next();
    for (const [at, byte] of chunk.entries()) {
      head += String.fromCharCode(byte);
      if (byte === 10 && head.endsWith("\r\n\r\n")) return { head, rest: chunk.subarray(at + 1) };
    }
  }
  throw new Error("Cannot open a WebSocket: The response headers are too long");
}
