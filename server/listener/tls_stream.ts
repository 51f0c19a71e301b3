// A connection with TLS as a stream of bytes. `node:tls` only encrypts and decrypts: the connection
// stays one of `Deno.listen`. server/DECISIONS.md says why.

import { Duplex } from "node:stream";
import { TLSSocket, type TLSSocketOptions } from "node:tls";
import { ByteSlab } from "@raftkv/core/codec";
import { end, writeAll } from "./connection.ts";
import { ReadBuffer } from "./read_buffer.ts";
import type { ByteStream } from "../host/host.ts";

/** Reads from the connection only while its own reader waits, so that a client cannot fill the memory. */
export class TlsStream implements ByteStream {
  readonly #raw: ByteStream;
  /** The encrypted bytes as `node:tls` takes and gives them. */
  readonly #wire: Duplex;
  readonly #buffer = new ReadBuffer();
  readonly #decrypted: Uint8Array[] = [];
  #socket: TLSSocket | null = null;
  #isSecure = false;
  #isReceiving = false;
  #isEnded = false;
  #isClosed = false;
  /** Ends the wait of a handshake or read; null if there is none. */
  #wake: (() => void) | null = null;
  #failWrite: (error: Error) => void = () => {};

  constructor(raw: ByteStream) {
    this.#raw = raw;
    this.#wire = new Duplex({
      allowHalfOpen: true,
      read: () => {},
      write: (bytes, _encoding, onDone) => void writeAll(raw, bytes).then(() => onDone(), onDone),
      final: (onDone) => void raw.closeWrite().then(() => onDone(), onDone),
    });
    this.#wire.on("error", this.#onBroken).on("close", this.#onBroken);
  }

  /**
   * Runs the handshake, and returns the socket that knows the client's certificate.
   *
   * @param first The bytes that were read from the connection already.
   * @throws {Error} if the connection ends or the handshake fails
   */
  async handshake(options: TLSSocketOptions, first: Uint8Array): Promise<TLSSocket> {
    const socket = this.#socket = new TLSSocket(this.#wire, { ...options, isServer: true });
    socket.on("secure", () => {
      this.#isSecure = true;
      this.#wakeUp();
    });
    socket.on("data", (bytes: Uint8Array) => {
      this.#decrypted.push(bytes);
      this.#wakeUp();
    });
    socket.on("end", () => this.#onEnd());
    // A socket without a server reports a damaged record only as `_tlsError`.
    for (const event of ["error", "_tlsError", "close"]) socket.on(event, this.#onBroken);
    this.#wire.push(first);
    while (!this.#isSecure && !this.#isEnded) await this.#awaitMore();
    if (!this.#isSecure) throw new Error("The handshake has failed");
    return socket;
  }

  async read(space: Uint8Array): Promise<number | null> {
    while (this.#decrypted.length === 0) {
      if (this.#isEnded) return null;
      await this.#awaitMore();
    }
    const bytes = this.#decrypted.shift()!;
    if (bytes.length <= space.length) {
      space.set(bytes);
      return bytes.length;
    }
    space.set(bytes.subarray(0, space.length));
    this.#decrypted.unshift(bytes.subarray(space.length));
    return space.length;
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
    this.#socket?.destroy();
    this.#wire.destroy();
    end(this.#raw);
    this.#failWrite(CLOSED);
    this.#onEnd();
  }

  /** Ends the connection, and drops the requests that have arrived and were not read. */
  abort(): void {
    this.close();
    this.#decrypted.length = 0;
  }

  #awaitMore(): Promise<void> {
    this.#receive();
    return new Promise((resolve) => this.#wake = resolve);
  }

  #receive(): void {
    if (this.#isReceiving) return;
    this.#isReceiving = true;
    this.#raw.read(this.#buffer.space).then(this.#onReceived).catch(this.#onBroken);
  }

  readonly #onReceived = (sizeBytes: number | null): void => {
    if (sizeBytes === null) {
      return this.#isSecure ? void this.#wire.push(null) : this.close();
    }
    this.#isReceiving = false;
    this.#wire.push(records.copy(this.#buffer.take(sizeBytes)));
    // The bytes were no whole record, or one without data.
    if (this.#wake !== null) this.#receive();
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

const CLOSED = new Error("The connection is closed");

/** The memory of received records until they are decrypted. */
const records = new ByteSlab();
