// Adapts a connection to a Node.js `Duplex` stream, which packages such as `ws` require.

import { Buffer } from "node:buffer";
import { Duplex } from "node:stream";
import { freeIfTransient } from "@raftkv/core/codec";
import { READ_BEFORE_RESERVING_BYTES_MAX, type Reservation } from "../flow/mod.ts";
import { closeQuietly, type Connection, type ConnectionOptions, writeAll } from "./connection.ts";
import { groupPartsForWrites, joinParts } from "./joined_parts.ts";
import { AdaptiveReadSpace } from "./read_buffer.ts";
import type { ByteStream } from "../host/host.ts";

/** A `Duplex` stream over a connection that has been upgraded from HTTP/1.1 to another protocol. */
export class UpgradedConnectionDuplex extends Duplex implements Connection {
  readonly waitingSinceMs = Infinity;
  heldBytes = 0;
  deadlineMs = Infinity;
  readonly #stream: ByteStream;
  #options: Omit<ConnectionOptions, "handle"> | null = null;
  #reservation: Reservation | undefined;
  /**
   * Each read is copied, but not into a `ByteSlab`. Consumers keep slices of what they get, and each
   * would keep a whole slab alive.
   */
  readonly #buffer = new AdaptiveReadSpace((bytes) => Buffer.from(bytes));

  /** @param received Bytes that were read from the connection and belong to the new protocol. */
  constructor(stream: ByteStream, received: Uint8Array) {
    super({ allowHalfOpen: true });
    this.#stream = stream;
    if (received.length > 0) this.unshift(received);
  }

  /**
   * Applies the time and memory limits of HTTP requests to incomplete messages. The caller must
   * then report the end of each message with `onMessage`.
   */
  limitMessages(options: Omit<ConnectionOptions, "handle">): void {
    this.#options = options;
  }

  /** Notes that a message has arrived whole. */
  onMessage(): void {
    this.#reservation?.end();
    this.#reservation = undefined;
    this.heldBytes = 0;
    this.deadlineMs = Infinity;
  }

  /** Stops counting the bytes of a ping or pong as part of an incomplete message. */
  onControlFrame(sizeBytes: number): void {
    this.heldBytes = Math.max(0, this.heldBytes - sizeBytes);
    if (this.heldBytes <= NO_DEADLINE_MESSAGE_BYTES_MAX) this.deadlineMs = Infinity;
  }

  expire(): void {
    // The client is not to blame while the node has paused reading, so it gets more time.
    if (this.isPaused()) this.deadlineMs += this.#options!.limits.requestMsMax;
    else this.destroy();
  }

  close(): void {}

  terminate(): void {
    this.destroy();
  }

  override _read(): void {
    if (this.heldBytes > READ_BEFORE_RESERVING_BYTES_MAX) {
      this.#reservation ??= this.#options?.budget?.reserve();
    }
    if (this.#reservation === undefined) this.#receive();
    else this.#reservation.ready.then(() => this.#receive()).catch((error) => this.destroy(error));
  }

  #receive(): void {
    this.#stream.read(this.#buffer.space).then((sizeBytes) => {
      if (sizeBytes === null) return this.push(null);
      const bytes = this.#buffer.take(sizeBytes);
      this.#countReceived(sizeBytes);
      this.push(bytes);
    }).catch((error: Error) => this.destroy(error));
  }

  #countReceived(sizeBytes: number): void {
    if (this.#options === null) return;
    const { clock, limits, onReceived } = this.#options;
    if ((this.heldBytes += sizeBytes) > NO_DEADLINE_MESSAGE_BYTES_MAX) {
      this.deadlineMs = Math.min(this.deadlineMs, clock.nowMs + limits.requestMsMax);
      onReceived?.(sizeBytes);
    }
  }

  override _write(bytes: Uint8Array, _encoding: string, onDone: DoneCallback): void {
    writeAll(this.#stream, bytes).then(() => onDone(), onDone);
  }

  override _writev(parts: readonly { readonly chunk: Uint8Array }[], onDone: DoneCallback): void {
    this.#writeParts(parts.map(({ chunk }) => chunk)).then(() => onDone(), onDone);
  }

  /**
   * Writes several buffers. Small ones are joined into one write. Large ones are not, since copying
   * them costs more than a write.
   */
  async #writeParts(parts: readonly Uint8Array[]): Promise<void> {
    for (const run of groupPartsForWrites(parts)) {
      if (run.length === 1) await writeAll(this.#stream, run[0]!);
      else await this.#writeJoined(run);
    }
  }

  #writeJoined(parts: readonly Uint8Array[]): Promise<void> {
    const bytes = joinParts(parts);
    return writeAll(this.#stream, bytes).then(() => freeIfTransient(bytes));
  }

  override _final(onDone: DoneCallback): void {
    this.#stream.closeWrite().then(() => onDone(), onDone);
  }

  override _destroy(error: Error | null, onDone: DoneCallback): void {
    this.#reservation?.end();
    closeQuietly(this.#stream);
    onDone(error);
  }
}

type DoneCallback = (error?: Error | null) => void;

/** An unfinished message up to this size has no deadline. */
const NO_DEADLINE_MESSAGE_BYTES_MAX = 16_384;
