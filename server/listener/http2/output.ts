// Sends the frames of an HTTP/2 connection. Frames that are queued together share one write.

import type { Scheduler } from "../../scheduler.ts";
import { ByteWriter, freeIfTransient } from "@raftkv/core/codec";
import { replaceWriterIfTooSmall, SELF_GROWING_WRITER_BYTES_MAX } from "../joined_parts.ts";
import { closeQuietly, type CoarseClock, writeAll } from "../connection.ts";
import { HpackEncoder } from "./hpack.ts";
import {
  FLAG,
  type Frame,
  FRAME_TYPE,
  HTTP2_FRAME_HEADER_BYTES,
  PAYLOAD_BYTES_MAX,
} from "./frames.ts";
import type { ByteStream } from "../../host/host.ts";

type FrameHead = Pick<Frame, "type" | "flags" | "streamId">;

interface HeaderBlock {
  readonly status: number | null;
  readonly headers: Readonly<Record<string, string>>;
}

/**
 * Buffers and writes the outgoing frames of one HTTP/2 connection, and tracks the client's
 * flow-control windows.
 */
export class Http2Output {
  /** Encodes the headers of this connection's responses. */
  readonly hpack: HpackEncoder = new HpackEncoder();
  readonly #socket: ByteStream;
  readonly #clock: CoarseClock;
  readonly #onWritten: () => void;
  #filling = new ByteWriter(INITIAL_BUFFER_BYTES);
  #spare = new ByteWriter(INITIAL_BUFFER_BYTES);
  /**
   * The `confirm` callbacks that wait for the next ping, and those of each ping in flight, oldest
   * first.
   */
  #awaitingPing: (() => void)[] = [];
  readonly #awaitingPong: (readonly (() => void)[])[] = [];
  /**
   * Set by `gather`. After the next write, further frames then wait for the end of the event-loop turn.
   */
  #gathering: Scheduler | null = null;
  /** Resolves when all buffered frames are written; null if there are none. */
  flushed: Promise<void> | null = null;
  /** When the current socket write began; `Infinity` between two writes. */
  writingSinceMs = Infinity;
  /**
   * The client's flow-control window for the connection: how many body bytes may still be sent (RFC
   * 9113, section 6.9).
   */
  windowBytes = 65_535;
  /** The client's initial flow-control window for each stream. */
  streamWindowBytes = 65_535;
  /**
   * The part of the connection's flow-control window that streamed HTTP responses must leave to
   * others, since a client may never read a watch. A finite stream leaves half of it, and a gRPC
   * call none.
   */
  reservedBytes = 0;

  constructor(
    socket: ByteStream,
    { clock, onWritten }: { readonly clock: CoarseClock; readonly onWritten: () => void },
  ) {
    this.#socket = socket;
    this.#clock = clock;
    this.#onWritten = onWritten;
  }

  /** The size of the frames that wait for the next write. */
  get sizeBytes(): number {
    return this.#filling.sizeBytes;
  }

  /** Queues a frame, and schedules a write. */
  frame({ type, flags, streamId }: FrameHead, payload: Uint8Array): void {
    const writer = this.#filling = replaceWriterIfTooSmall(
      this.#filling,
      HTTP2_FRAME_HEADER_BYTES + payload.length,
    );
    writeU32(writer, payload.length << 8 | type);
    writer.u8(flags);
    writeU32(writer, streamId);
    writer.raw(payload);
    this.flushed ??= this.#flush();
  }

  /** Lets the frames after the next write wait for the end of the turn, so that they share a write. */
  gather(scheduler: Scheduler): void {
    this.#gathering = scheduler;
  }

  /** Sends a frame whose payload is integers of 32 bits. */
  control(head: Omit<FrameHead, "flags">, words: readonly number[]): void {
    payloadScratch.clear();
    for (const word of words) writeU32(payloadScratch, word);
    this.frame({ ...head, flags: 0 }, payloadScratch.peek(0));
  }

  /** Sends the headers of a response, or its trailers if `status` is null. */
  head(
    streamId: number,
    { status, headers }: HeaderBlock,
    { isLast }: { readonly isLast: boolean },
  ): void {
    payloadScratch.clear();
    this.hpack.encode(payloadScratch, status, headers);
    for (let at = 0; at < payloadScratch.sizeBytes; at += PAYLOAD_BYTES_MAX) {
      const rest = payloadScratch.peek(at);
      const fits = rest.length <= PAYLOAD_BYTES_MAX;
      const type = at === 0 ? FRAME_TYPE.headers : FRAME_TYPE.continuation;
      const flags = (at === 0 && isLast ? FLAG.endStream : 0) | (fits ? FLAG.endHeaders : 0);
      this.frame({ type, flags, streamId }, fits ? rest : rest.subarray(0, PAYLOAD_BYTES_MAX));
    }
  }

  /**
   * Calls back once the client has read the frames queued so far. The proof is its response to a
   * ping that follows them.
   */
  confirm(onRead: () => void): void {
    this.#awaitingPing.push(onRead);
  }

  /**
   * Sends a PING frame. Its acknowledgement runs the `confirm` callbacks that were added since the
   * last ping.
   */
  ping(): void {
    this.control({ type: FRAME_TYPE.ping, streamId: 0 }, [0, 0]);
    this.#awaitingPong.push(this.#awaitingPing);
    this.#awaitingPing = [];
  }

  /** Handles the acknowledgement of the oldest ping in flight. */
  onPong(): void {
    for (const onRead of this.#awaitingPong.shift() ?? []) onRead();
  }

  async #flush(): Promise<void> {
    // The other responses of a batch follow in the same round of microtasks.
    await null;
    while (this.sizeBytes > 0) {
      if (this.#awaitingPing.length > 0) this.ping();
      const leaving = this.#filling;
      this.#filling = this.#spare;
      this.writingSinceMs = this.#clock.nowMs;
      const bytes = leaving.peek(0);
      await writeAll(this.#socket, bytes).then(
        () => freeIfTransient(bytes),
        () => closeQuietly(this.#socket),
      );
      this.writingSinceMs = Infinity;
      this.#spare = leaving.sizeBytes > SELF_GROWING_WRITER_BYTES_MAX
        ? new ByteWriter(INITIAL_BUFFER_BYTES)
        : leaving;
      this.#spare.clear();
      this.#onWritten();
      const scheduler = this.#gathering;
      this.#gathering = null;
      if (scheduler !== null) {
        await new Promise<void>((resolve) => scheduler.afterAllReads(resolve));
      }
    }
    this.flushed = null;
  }
}

function writeU32(writer: ByteWriter, value: number): void {
  for (let shift = 24; shift >= 0; shift -= 8) writer.u8(value >>> shift & 255);
}

/** The initial size of each of the two write buffers. A connection reuses them while they are small. */
const INITIAL_BUFFER_BYTES = 1_024;
const payloadScratch = new ByteWriter(1_024);
