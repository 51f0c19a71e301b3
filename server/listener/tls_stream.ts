// A connection with TLS as a stream of bytes. `node:tls` only encrypts and decrypts: the connection
// stays one of `Deno.listen`. That adds about 15 µs to a request. The cheaper ways fail a node in
// Deno 2.9:
//
// - `Deno.listenTls` (4 µs) has no client certificates and no TCP_NODELAY, so a response that
//   follows another waits 40 ms.
// - `node:tls` on a socket of `node:net` (10 µs) goes on reading into memory while it is paused. It
//   also responds to a hello by itself, so the node could not decline an outdated session.
// - The private handle of `node:tls` (8 µs) may change with any release.
//
// The times are of a server that responds to 64 clients of `h2load` with a constant, on two cores of an
// AMD EPYC.

import { Buffer } from "node:buffer";
import { nextTick } from "node:process";
import { Duplex } from "node:stream";
import { TLSSocket, type TLSSocketOptions } from "node:tls";
import { ByteWriter } from "@raftkv/core/codec";
import { closeQuietly, writeAll } from "./connection.ts";
import { AdaptiveReadSpace } from "./read_buffer.ts";
import type { ByteStream } from "../host/host.ts";

/**
 * Inspects a TLS handshake before the server responds to the ClientHello. Returns the options with
 * which to restart it, to be tried in order; an empty list lets it go on. A handshake that cannot be
 * restarted, as after a HelloRetryRequest, fails unless the list is empty or includes its own options.
 */
export type ChooseHandshakeRestartOptions = (socket: TLSSocket) => TLSSocketOptions[];

/**
 * The state of a TLS handshake that can still be restarted, because the server has sent nothing yet.
 */
interface RestartableHandshake {
  /** The client's hello, as far as it has arrived. */
  readonly received: ByteWriter;
  /** Decides whether to restart the handshake; null once it has been called. */
  check: ChooseHandshakeRestartOptions | null;
  alternatives: TLSSocketOptions[];
}

/**
 * The server's side of a TLS connection, as a stream of plaintext bytes. It reads from the socket
 * only while its own reader waits, so that a client cannot fill the memory.
 */
export class TlsStream implements ByteStream {
  readonly #raw: ByteStream;
  /** The stream through which `node:tls` reads and writes the encrypted bytes. */
  #wire: Duplex | null = null;
  readonly #buffer = new AdaptiveReadSpace((bytes) => this.#decrypt(bytes));
  readonly #decrypted: Uint8Array[] = [];
  /** How many bytes of the first chunk in `#decrypted` were already read. */
  #readBytes = 0;
  #socket: TLSSocket | null = null;
  /**
   * The state from which this stream can restart the handshake; null once the server has sent its
   * first bytes, the hello has exceeded `HELLO_BYTES_MAX`, or the stream is closed.
   */
  #restartable: RestartableHandshake | null = null;
  /**
   * Returns whether a handshake that can no longer be restarted passes the check given to `handshake`.
   */
  #mayGoOn: () => boolean = () => true;
  /**
   * The received bytes that wait until the `TLSSocket` has started, in the next tick; null after that.
   */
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
    check: ChooseHandshakeRestartOptions | null = null,
  ): Promise<TLSSocket> {
    this.#restartable = { received: new ByteWriter(), check, alternatives: [options] };
    this.#saveHello(first);
    this.#mayGoOn = () => {
      const alternatives = check?.(this.#socket!) ?? [];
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
      if (end === bytes.length) freeTlsChunkIfLarge(this.#decrypted.shift()!);
    }
    return filled;
  }

  write(bytes: Uint8Array): Promise<number> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) return reject(CONNECTION_CLOSED_ERROR);
      this.#failWrite = reject;
      this.#socket!.write(bytes, (error) => error ? reject(error) : resolve(bytes.length));
    });
  }

  closeWrite(): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) return reject(CONNECTION_CLOSED_ERROR);
      this.#failWrite = reject;
      this.#socket!.end(() => resolve());
    });
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#restartable = null;
    // The runtime never frees a socket that is destroyed before its start.
    if (this.#held === null) this.#destroySocket();
    closeQuietly(this.#raw);
    this.#failWrite(CONNECTION_CLOSED_ERROR);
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
    if (this.#isEnded) throw CONNECTION_CLOSED_ERROR;
    this.#isHandedOver = true;
    const socket = this.#socket!.pause().off("data", this.#onDecrypted);
    const unread = Buffer.concat(this.#decrypted.splice(0)).subarray(this.#readBytes);
    socket.unshift(Buffer.concat([received, unread]));
    for (const event of ["resume", "data"]) socket.on(event, () => this.#receive());
    return socket.resume();
  }

  /**
   * Restarts the handshake: replays the ClientHello to a new `TLSSocket` with the next alternative
   * options. Returns false if there are none.
   */
  #maybeTryNext(): boolean {
    const opening = this.#restartable;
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

  /**
   * Creates the `TLSSocket`, and returns the stream of its encrypted side. A socket that was
   * replaced has no further effect.
   */
  #open(options: TLSSocketOptions): Duplex {
    let isBroken = false;
    const isCurrent = () => wire === this.#wire && !isBroken;
    const refuse = () => {
      isBroken = true;
      // The runtime drops its own alert, and a client that gets none keeps its session.
      writeAll(this.#raw, HANDSHAKE_FAILURE_ALERT).then(this.#onBroken, this.#onBroken);
    };
    const wire: Duplex = this.#wire = new Duplex({
      allowHalfOpen: true,
      read: () => {},
      write: (bytes, _encoding, onDone) => {
        if (isCurrent() && this.#failsLateCheck(bytes)) refuse();
        if (!isCurrent() || this.#maybeRestartHandshake(bytes)) return onDone();
        writeAll(this.#raw, bytes).then(() => {
          freeTlsChunkIfLarge(bytes);
          onDone();
        }, onDone);
      },
      final: (onDone) => void this.#raw.closeWrite().then(() => onDone(), onDone),
    });
    const onBroken = () => {
      if (!isCurrent() || this.#maybeTryNext()) return;
      if (this.#restartable !== null) return refuse();
      isBroken = true;
      this.close();
    };
    wire.on("error", onBroken).on("close", onBroken);
    const settings = { ...options, isServer: true, highWaterMark: HIGH_WATER_MARK_BYTES };
    const socket = this.#socket = new TLSSocket(wire, settings);
    socket.on("secure", () => {
      this.#isSecure = true;
      this.#wakeUp();
    });
    socket.on("data", this.#onDecrypted);
    socket.on("end", () => isCurrent() && this.#onEnd());
    // A `TLSSocket` without a `tls.Server` reports a corrupt record only as `_tlsError`.
    for (const event of ["error", "_tlsError", "close"]) socket.on(event, onBroken);
    return wire;
  }

  /**
   * Called before the server's first response is sent. If that is an alert, or the check of the
   * handshake asks for other options, it restarts the handshake with the next options, if there are
   * any. Returns whether it did, in which case the response must be dropped.
   */
  #maybeRestartHandshake(response: Uint8Array): boolean {
    const opening = this.#restartable;
    if (opening === null) return false;
    const { check } = opening;
    opening.check = null;
    if (response[0] === HANDSHAKE_RECORD_TYPE) opening.alternatives = check?.(this.#socket!) ?? [];
    if (this.#maybeTryNext()) return true;
    this.#restartable = null;
    return false;
  }

  #failsLateCheck(response: Uint8Array): boolean {
    const isLate = this.#restartable === null && !this.#isSecure;
    return isLate && response[0] === HANDSHAKE_RECORD_TYPE && !this.#mayGoOn();
  }

  /** Saves received bytes of the ClientHello, so that the handshake can be restarted. */
  #saveHello(bytes: Uint8Array): void {
    if (this.#restartable === null) return;
    const { received } = this.#restartable;
    if (received.sizeBytes + bytes.length > HELLO_BYTES_MAX) this.#restartable = null;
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

  /**
   * Passes received bytes to the `TLSSocket` for decryption. They must be consumed or copied now,
   * since the next read overwrites them.
   */
  #decrypt(bytes: Uint8Array): void {
    this.#saveHello(bytes);
    const wire = this.#wire!;
    const isTakenAtOnce = this.#isSecure && wire.readableFlowing && wire.readableLength === 0;
    // The socket copies what it consumes. `push` would also spend a tick on asking for more.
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

/**
 * Frees a large buffer that the `TLSSocket` has allocated, as `freeIfTransient` does, instead of
 * waiting for the garbage collector.
 */
function freeTlsChunkIfLarge(chunk: Uint8Array): void {
  if (chunk.length < FREED_CHUNK_BYTES_MIN || chunk.length !== chunk.buffer.byteLength) return;
  (chunk.buffer as ArrayBuffer).transfer(0);
}

const FREED_CHUNK_BYTES_MIN = 8_192;

/**
 * The `highWaterMark` of the `TLSSocket`. It is more than the socket ever holds, since it is fed
 * only when it is empty. If its buffer filled up, the runtime would lose an end of stream that
 * arrives during a pause.
 */
const HIGH_WATER_MARK_BYTES = 262_144;

/**
 * The record type of a TLS handshake, and so the first byte of a TLS connection (RFC 8446, section
 * 5.1). No HTTP method begins with it.
 */
export const HANDSHAKE_RECORD_TYPE = 22;

/** The record of the fatal alert `handshake_failure` (RFC 8446, section 6). */
const HANDSHAKE_FAILURE_ALERT = Uint8Array.of(21, 3, 3, 0, 2, 2, 40);

/**
 * The maximum size of a ClientHello that is saved for a restart, so that a client cannot fill the
 * memory with one.
 */
const HELLO_BYTES_MAX = 65_536;

const CONNECTION_CLOSED_ERROR = new Error("The connection is closed");
