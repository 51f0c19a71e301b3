// A connection with TLS as a stream of bytes. `node:tls` only encrypts and decrypts: the connection
// stays one of `Deno.listen`. That adds about 15 µs to a request. The cheaper ways fail a node in
// Deno 2.9:
//
// - `Deno.listenTls` (4 µs) has no client certificates and no TCP_NODELAY, so a response that
//   follows another waits 40 ms.
// - `node:tls` on a socket of `node:net` (10 µs) goes on reading into memory while it is paused. It
//   also answers a hello by itself, so the node could not decline an outdated session.
// - The private handle of `node:tls` (8 µs) may change with any release.
//
// The times are of a server that answers 64 clients of `h2load` with a constant, on two cores of an
// AMD EPYC.

import { Buffer } from "node:buffer";
import { nextTick } from "node:process";
import { Duplex } from "node:stream";
import { TLSSocket, type TLSSocketOptions } from "node:tls";
import { ByteWriter } from "@raftkv/core/codec";
import { end, writeAll } from "./connection.ts";
import { ReadBuffer } from "./read_buffer.ts";
import type { ByteStream } from "../host/host.ts";

/**
 * Looks at a handshake before the server responds to a hello. Returns the options to try in its place,
 * in their order; none to go on. A handshake that cannot begin again, as after a HelloRetryRequest,
 * fails unless its own options are among them.
 */
export type Review = (socket: TLSSocket) => TLSSocketOptions[];

/** A handshake that can begin again, because the client has seen nothing of it. */
interface Opening {
  /** The client's hello, as far as it has arrived. */
  readonly received: ByteWriter;
  /** Null once it was called. */
  review: Review | null;
  alternatives: TLSSocketOptions[];
}

/** Reads from the connection only while its own reader waits, so that a client cannot fill the memory. */
export class TlsStream implements ByteStream {
  readonly #raw: ByteStream;
  /** The encrypted bytes as `node:tls` takes and gives them. */
  #wire: Duplex | null = null;
  readonly #buffer = new ReadBuffer((bytes) => this.#decrypt(bytes));
  readonly #decrypted: Uint8Array[] = [];
  /** The part of the first of them that was read. */
  #readBytes = 0;
  #socket: TLSSocket | null = null;
  /** Null once the server has sent its first bytes. */
  #opening: Opening | null = null;
  /** Whether the review lets a handshake go on that cannot begin again. */
  #mayGoOn: () => boolean = () => true;
  /** The bytes that wait for the start of the socket; null after that. */
  #held: Uint8Array[] | null = null;
  #isSecure = false;
  #isHandedOver = false;
  #isReceiving = false;
  #isEnded = false;
  #isClosed = false;
  /** Ends the wait of a handshake or read; null if there is none. */
  #wake: (() => void) | null = null;
  #failWrite: (error: Error) => void = () => {};

  constructor(raw: ByteStream) {
    this.#raw = raw;
  }

  /**
   * Runs the handshake, and returns the socket that knows the client's certificate.
   *
   * @param first The bytes that were read from the connection already.
   * @throws {Error} if the connection ends or the handshake fails
   */
  async handshake(
    options: TLSSocketOptions,
    first: Uint8Array,
    review: Review | null = null,
  ): Promise<TLSSocket> {
    this.#opening = { received: new ByteWriter(), review, alternatives: [options] };
    this.#remember(first);
    this.#mayGoOn = () => {
      const alternatives = review?.(this.#socket!) ?? [];
      return alternatives.length === 0 || alternatives.includes(options);
    };
    this.#maybeTryNext();
    while (!this.#isSecure && !this.#isEnded) await this.#awaitMore();
    if (!this.#isSecure) throw new Error("The handshake has failed");
    return this.#socket!;
  }

  async read(space: Uint8Array): Promise<number | null> {
    while (this.#decrypted.length === 0) {
      if (this.#isEnded) return null;
      await this.#awaitMore();
    }
    let filled = 0;
    while (filled < space.length && this.#decrypted.length > 0) {
      const bytes = this.#decrypted[0]!;
      const sizeBytes = Math.min(bytes.length - this.#readBytes, space.length - filled);
      const end = this.#readBytes + sizeBytes;
      space.set(sizeBytes === bytes.length ? bytes : bytes.subarray(this.#readBytes, end), filled);
      filled += sizeBytes;
      this.#readBytes = end < bytes.length ? end : 0;
      if (end === bytes.length) freeChunk(this.#decrypted.shift()!);
    }
    return filled;
  }

  write(bytes: Uint8Array): Promise<number> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) return reject(CLOSED);
      this.#failWrite = reject;
      this.#socket!.write(bytes, (error) => error ? reject(error) : resolve(bytes.length));
    });
  }

  closeWrite(): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) return reject(CLOSED);
      this.#failWrite = reject;
      this.#socket!.end(() => resolve());
    });
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#opening = null;
    // The runtime never frees a socket that is destroyed before its start.
    if (this.#held === null) this.#destroySocket();
    end(this.#raw);
    this.#failWrite(CLOSED);
    this.#onEnd();
  }

  /** Ends the connection, and drops the requests that have arrived and were not read. */
  abort(): void {
    this.close();
    this.#decrypted.length = 0;
  }

  /**
   * Returns the socket of `node:tls`, which takes the place of `read` and `write`. Its reader must
   * listen in the same turn. Closing the socket closes this stream, and the other way round.
   *
   * @param received Bytes that were read already, and that the socket gives first.
   * @throws {Error} if the connection has ended
   */
  handOver(received: Uint8Array): Duplex {
    if (this.#isEnded) throw CLOSED;
    this.#isHandedOver = true;
    const socket = this.#socket!.pause().off("data", this.#onDecrypted);
    const unread = Buffer.concat(this.#decrypted.splice(0)).subarray(this.#readBytes);
    socket.unshift(Buffer.concat([received, unread]));
    for (const event of ["resume", "data"]) socket.on(event, () => this.#receive());
    return socket.resume();
  }

  /** Gives the client's hello to a new socket with the next options, if there are any. */
  #maybeTryNext(): boolean {
    const opening = this.#opening;
    const options = opening?.alternatives.shift();
    if (opening === null || options === undefined) return false;
    const replaced = [this.#socket, this.#wire];
    const wire = this.#open(options);
    for (const stream of replaced) stream?.destroy();
    // The socket starts in the next tick. A hello that fails during its start would end the process.
    const held = this.#held = [opening.received.peek(0).slice()];
    nextTick(() => {
      if (wire !== this.#wire) return;
      this.#held = null;
      if (this.#isClosed) return this.#destroySocket();
      for (const bytes of held) wire.push(bytes);
    });
    return true;
  }

  #destroySocket(): void {
    this.#socket?.destroy();
    this.#wire?.destroy();
  }

  /** Creates the socket, and returns its wire. A socket that was replaced has no further effect. */
  #open(options: TLSSocketOptions): Duplex {
    let isBroken = false;
    const isCurrent = () => wire === this.#wire && !isBroken;
    const refuse = () => {
      isBroken = true;
      // The runtime drops its own alert, and a client that gets none keeps its session.
      writeAll(this.#raw, HANDSHAKE_FAILURE).then(this.#onBroken, this.#onBroken);
    };
    const wire: Duplex = this.#wire = new Duplex({
      allowHalfOpen: true,
      read: () => {},
      write: (bytes, _encoding, onDone) => {
        if (isCurrent() && this.#failsLateReview(bytes)) refuse();
        if (!isCurrent() || this.#maybeWithdraw(bytes)) return onDone();
        writeAll(this.#raw, bytes).then(() => {
          freeChunk(bytes);
          onDone();
        }, onDone);
      },
      final: (onDone) => void this.#raw.closeWrite().then(() => onDone(), onDone),
    });
    const onBroken = () => {
      if (!isCurrent() || this.#maybeTryNext()) return;
      if (this.#opening !== null) return refuse();
      isBroken = true;
      this.close();
    };
    wire.on("error", onBroken).on("close", onBroken);
    const settings = { ...options, isServer: true, highWaterMark: BUFFER_BYTES };
    const socket = this.#socket = new TLSSocket(wire, settings);
    socket.on("secure", () => {
      this.#isSecure = true;
      this.#wakeUp();
    });
    socket.on("data", this.#onDecrypted);
    socket.on("end", () => isCurrent() && this.#onEnd());
    // A socket without a server reports a damaged record only as `_tlsError`.
    for (const event of ["error", "_tlsError", "close"]) socket.on(event, onBroken);
    return wire;
  }

  /** Tries the next options in place of a first response that is an alert, or fails the review. */
  #maybeWithdraw(response: Uint8Array): boolean {
    const opening = this.#opening;
    if (opening === null) return false;
    const { review } = opening;
    opening.review = null;
    if (response[0] === HANDSHAKE_RECORD) opening.alternatives = review?.(this.#socket!) ?? [];
    if (this.#maybeTryNext()) return true;
    this.#opening = null;
    return false;
  }

  #failsLateReview(response: Uint8Array): boolean {
    const isLate = this.#opening === null && !this.#isSecure;
    return isLate && response[0] === HANDSHAKE_RECORD && !this.#mayGoOn();
  }

  /** Keeps a piece of the hello for a handshake that begins again. */
  #remember(bytes: Uint8Array): void {
    if (this.#opening === null) return;
    const { received } = this.#opening;
    if (received.sizeBytes + bytes.length > HELLO_BYTES_MAX) this.#opening = null;
    else received.raw(bytes);
  }

  #awaitMore(): Promise<void> {
    const woken = new Promise<void>((resolve) => this.#wake = resolve);
    this.#receive();
    return woken;
  }

  #isReaderWaiting(): boolean {
    if (!this.#isHandedOver) return this.#wake !== null;
    const socket = this.#socket!;
    return !this.#isEnded && !socket.isPaused() && socket.readableLength === 0;
  }

  #receive(): void {
    if (this.#isReceiving || !this.#isReaderWaiting()) return;
    this.#isReceiving = true;
    this.#raw.read(this.#buffer.space).then(this.#onReceived).catch(this.#onBroken);
  }

  readonly #onReceived = (sizeBytes: number | null): void => {
    if (sizeBytes === null) {
      return this.#isSecure ? void this.#wire!.push(null) : this.close();
    }
    this.#buffer.take(sizeBytes);
    this.#isReceiving = false;
    this.#receive();
  };

  /** Gives the socket the bytes of a read, which the next read overwrites. */
  #decrypt(bytes: Uint8Array): void {
    this.#remember(bytes);
    const wire = this.#wire!;
    const isTakenAtOnce = this.#isSecure && wire.readableFlowing && wire.readableLength === 0;
    // The socket copies what it takes. `push` would also spend a tick on asking for more.
    if (isTakenAtOnce) wire.emit("data", bytes);
    else (this.#held ?? wire).push(bytes.slice());
  }

  readonly #onDecrypted = (bytes: Uint8Array): void => {
    this.#decrypted.push(bytes);
    this.#wakeUp();
  };

  readonly #onBroken = (): void => this.close();

  #onEnd(): void {
    this.#isEnded = true;
    this.#wakeUp();
  }

  #wakeUp(): void {
    const wake = this.#wake;
    this.#wake = null;
    wake?.();
  }
}

/** Frees a large chunk for which the socket has allocated a buffer, as `freeBytes` does and for its reason. */
function freeChunk(chunk: Uint8Array): void {
  if (chunk.length < FREED_BYTES_MIN || chunk.length !== chunk.buffer.byteLength) return;
  (chunk.buffer as ArrayBuffer).transfer(0);
}

const FREED_BYTES_MIN = 8_192;

/**
 * More than a socket ever holds, since it gets a read only when it is empty. The runtime loses an end
 * that arrives during a pause, after bytes that fill its buffer.
 */
const BUFFER_BYTES = 262_144;

/** The first byte of TLS (RFC 8446, section 5.1). No method of HTTP begins with it. */
export const HANDSHAKE_RECORD = 22;

/** The record of the fatal alert `handshake_failure` (RFC 8446, section 6). */
const HANDSHAKE_FAILURE = Uint8Array.of(21, 3, 3, 0, 2, 2, 40);

/** A longer hello is not kept, so that a client cannot fill the memory with it. */
const HELLO_BYTES_MAX = 65_536;

const CLOSED = new Error("The connection is closed");
