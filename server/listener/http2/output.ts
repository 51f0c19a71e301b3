// Sends the frames of an HTTP/2 connection. Those of one turn leave in one write.

import type { Scheduler } from "../../scheduler.ts";
import { ByteWriter } from "@raftkv/core/codec";
import { freeBytes } from "@raftkv/core/internal";
import { SMALL_BYTES, withRoom } from "../joined_parts.ts";
import { type CoarseClock, end, writeAll } from "../connection.ts";
import { HpackEncoder } from "./hpack.ts";
import { FLAG, FRAME, type Frame, HEAD_BYTES, PAYLOAD_BYTES_MAX } from "./frames.ts";
import type { ByteStream } from "../../host/host.ts";

type FrameHead = Pick<Frame, "type" | "flags" | "streamId">;

interface HeaderBlock {
  readonly status: number | null;
  readonly headers: Readonly<Record<string, string>>;
}

/** The frames on their way to a client. */
export class Http2Output {
  /** The state of the header blocks that were sent. */
  readonly hpack: HpackEncoder = new HpackEncoder();
  readonly #socket: ByteStream;
  readonly #clock: CoarseClock;
  readonly #onWritten: () => void;
  #filling = new ByteWriter(FIRST_BYTES);
  #spare = new ByteWriter(FIRST_BYTES);
  /** The callbacks of the next ping, and of those that are on their way, oldest first. */
  #unpinged: (() => void)[] = [];
  readonly #pinged: (readonly (() => void)[])[] = [];
  /** The scheduler whose turn must end before the write after the next one; null if that need not wait. */
  #gathering: Scheduler | null = null;
  /** Ends when all frames are written; null if they are. */
  flushed: Promise<void> | null = null;
  /** The time at which the present write began; infinite between two. */
  writingSinceMs = Infinity;
  /** The bytes of bodies that the client allows on the connection (section 6.9). */
  windowBytes = 65_535;
  /** The same for a new stream. */
  streamWindowBytes = 65_535;
  /** The part of the connection's window that streamed responses leave to others: a watch may never be read. */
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

  /** Sends a frame. */
  frame({ type, flags, streamId }: FrameHead, payload: Uint8Array): void {
    const writer = this.#filling = withRoom(this.#filling, HEAD_BYTES + payload.length);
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
    scratch.clear();
    for (const word of words) writeU32(scratch, word);
    this.frame({ ...head, flags: 0 }, scratch.peek(0));
  }

  /** Sends the head of a response, or without a status its trailers. */
  head(
    streamId: number,
    { status, headers }: HeaderBlock,
    { isLast }: { readonly isLast: boolean },
  ): void {
    scratch.clear();
    this.hpack.encode(scratch, status, headers);
    for (let at = 0; at < scratch.sizeBytes; at += PAYLOAD_BYTES_MAX) {
      const rest = scratch.peek(at);
      const fits = rest.length <= PAYLOAD_BYTES_MAX;
      const type = at === 0 ? FRAME.headers : FRAME.continuation;
      const flags = (at === 0 && isLast ? FLAG.endStream : 0) | (fits ? FLAG.endHeaders : 0);
      this.frame({ type, flags, streamId }, fits ? rest : rest.subarray(0, PAYLOAD_BYTES_MAX));
    }
  }

  /** Calls back when the client has read the frames of this turn: it answers a ping that follows them. */
  confirm(onRead: () => void): void {
    this.#unpinged.push(onRead);
  }

  /** Asks the client for a sign of life. */
  ping(): void {
    this.control({ type: FRAME.ping, streamId: 0 }, [0, 0]);
    this.#pinged.push(this.#unpinged);
    this.#unpinged = [];
  }

  /** Takes the response to the oldest ping. */
  onPong(): void {
    for (const onRead of this.#pinged.shift() ?? []) onRead();
  }

  async #flush(): Promise<void> {
    // The other responses of a batch follow in the same round of microtasks.
    await null;
    while (this.sizeBytes > 0) {
      if (this.#unpinged.length > 0) this.ping();
      const leaving = this.#filling;
      this.#filling = this.#spare;
      this.writingSinceMs = this.#clock.nowMs;
      const bytes = leaving.peek(0);
      await writeAll(this.#socket, bytes).then(() => freeBytes(bytes), () => end(this.#socket));
      this.writingSinceMs = Infinity;
      this.#spare = leaving.sizeBytes > SMALL_BYTES ? new ByteWriter(FIRST_BYTES) : leaving;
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

/** The first size of each of the two buffers. A connection keeps them while they are small. */
const FIRST_BYTES = 1_024;
const scratch = new ByteWriter(1_024);
