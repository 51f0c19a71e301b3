// Splits the response to a watch of KV Connect into its messages.

import { onAbort } from "../time/request_scope.ts";
import type { Timers } from "../time/timers.ts";

/** The silence after which a node counts as hung: it sends a ping every five seconds. */
const SILENCE_MS_MAX = 7_000;
/** The size of the length prefix before each message, in bytes. */
const LENGTH_PREFIX_BYTES = 4;

/** The signal that ends a watch's stream, and the timers that detect a silent node. */
interface FrameOptions {
  readonly signal: AbortSignal;
  readonly timers: Timers;
}

/** Returns a message after its length, as the response to a watch has it. */
export function frameOf(message: Uint8Array): Uint8Array {
  const frame = new Uint8Array(LENGTH_PREFIX_BYTES + message.length);
  new DataView(frame.buffer).setUint32(0, message.length, true);
  frame.set(message, LENGTH_PREFIX_BYTES);
  return frame;
}

/** Yields whole messages until the stream ends, breaks or stays silent, or the signal is aborted. */
export async function* framesOf(
  stream: ReadableStream<Uint8Array>,
  options: FrameOptions,
): AsyncGenerator<Uint8Array, void, undefined> {
  const length = new Uint8Array(LENGTH_PREFIX_BYTES);
  let target = length;
  let filled = 0;
  for await (let chunk of readChunksUntilSilence(stream, options)) {
    for (;;) {
      const part = chunk.subarray(0, target.length - filled);
      target.set(part, filled);
      filled += part.length;
      chunk = chunk.subarray(part.length);
      if (filled < target.length) break;
      filled = 0;
      if (target === length) {
        target = new Uint8Array(new DataView(length.buffer).getUint32(0, true));
      } else {
        yield target;
        target = length;
      }
    }
  }
}

async function* readChunksUntilSilence(
  stream: ReadableStream<Uint8Array>,
  { signal, timers }: FrameOptions,
): AsyncGenerator<Uint8Array, void, undefined> {
  const reader = stream.getReader();
  const stop = () => reader.cancel().catch(() => {});
  const unlisten = onAbort(signal, stop);
  try {
    while (!signal.aborted) {
      const cancelTimer = timers.after(SILENCE_MS_MAX, stop);
      const chunk = await reader.read().then(({ value }) => value, () => undefined);
      cancelTimer();
      if (chunk === undefined) return;
      yield chunk;
    }
  } finally {
    unlisten();
    await stop();
  }
}

/** A watch that skips nothing ends when its reader is this far behind, and is later opened again. */
const UNREAD_BYTES_MAX = 1_048_576;

/**
 * The messages of a watch that have arrived before its reader wants them. A watch of keys keeps only the
 * latest, since each except a ping has the whole state.
 */
export class UnreadMessages<Message extends { readonly length: number }> {
  readonly #keepsAll: boolean;
  readonly #messages: Message[] = [];
  #length = 0;

  constructor({ keepsAll }: { readonly keepsAll: boolean }) {
    this.#keepsAll = keepsAll;
  }

  /** Adds a message. Returns whether there is room for another. */
  add(message: Message): boolean {
    if (message.length === 0 && this.#messages.length > 0) return true;
    if (!this.#keepsAll) this.take();
    this.#messages.push(message);
    this.#length += message.length;
    return this.#length <= UNREAD_BYTES_MAX || this.#messages.length === 1;
  }

  /** Removes and returns the oldest message. */
  take(): Message | undefined {
    const message = this.#messages.shift();
    this.#length -= message?.length ?? 0;
    return message;
  }
}

/**
 * Reads frames as fast as they arrive, so that they hold up no other stream of their connection. The
 * caller must end the source when it stops iterating.
 */
export async function* readAhead(
  frames: AsyncIterable<Uint8Array>,
  unread: UnreadMessages<Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  let hasEnded = false;
  let wake = () => {};
  const reading = (async () => {
    for await (const frame of frames) {
      if (!unread.add(frame)) return;
      wake();
    }
  })();
  void reading.catch(() => {}).then(() => {
    hasEnded = true;
    wake();
  });
  for (let frame; (frame = unread.take()) !== undefined || !hasEnded;) {
    if (frame !== undefined) yield frame;
    else await new Promise<void>((resolve) => wake = resolve);
  }
  await reading;
}
