/**
 * A connection with TLS as a stream of bytes. `node:tls` only encrypts and decrypts: the connection
 * stays one of `Deno.listen`. docs/internals/decisions.md says why.
 *
 * @module
 */

import { Duplex } from "node:stream";
import type { Server, TLSSocket } from "node:tls";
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
  #isReceiving = false;
  #isEnded = false;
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
    this.#wire.on("error", () => this.close()).on("close", () => this.close());
  }

  /**
   * Runs the handshake, and returns the socket that knows the client's certificate.
   *
   * @param server A server for this connection alone.
   * @param first The bytes that were read from the connection already.
   * @throws {Error} if the connection ends or the handshake fails
   */
  async handshake(server: Server, first: Uint8Array): Promise<TLSSocket> {
    server.on("tlsClientError", () => this.close()).on("secureConnection", (socket) => {
      this.#socket = socket;
      socket.allowHalfOpen = true;
      socket.on("data", (bytes: Uint8Array) => {
        this.#decrypted.push(bytes);
        this.#wakeUp();
      });
      socket.on("end", () => this.#onEnd());
      socket.on("error", () => this.close()).on("close", () => this.close());
      this.#wakeUp();
    });
    server.emit("connection", this.#wire);
    this.#wire.push(first);
    while (this.#socket === null && !this.#isEnded) await this.#awaitMore();
    if (this.#socket === null) throw new Error("The handshake has failed");
    return this.#socket;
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
      this.#failWrite = reject;
      this.#socket!.write(bytes, (error) => error ? reject(error) : resolve(bytes.length));
    });
  }

  closeWrite(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#failWrite = reject;
      this.#socket!.end(() => resolve());
    });
  }

  close(): void {
    this.#socket?.destroy();
    this.#wire.destroy();
    end(this.#raw);
    this.#failWrite(new Error("The connection is closed"));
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
      return this.#socket === null ? this.close() : void this.#wire.push(null);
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

/** The memory of received records until they are decrypted. */
const records = new ByteSlab();
