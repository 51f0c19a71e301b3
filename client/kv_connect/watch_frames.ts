// The messages of a watch of KV Connect, from a WebSocket or from the response to an HTTP request. On a
// socket, a watch takes far less memory. docs/websocket.md describes its messages there.

import type { Attempt, AttemptResult } from "../connection/attempt.ts";
import type { SocketMessage } from "../connection/socket.ts";
import { SocketWatch } from "../connection/socket_watch.ts";
import { UnreadMessages } from "../connection/unread_messages.ts";
import { chunksOf } from "../connection/watch_stream.ts";
import { onAbort } from "../time/request_scope.ts";

/** The size of the length prefix before each message, in bytes. */
const LENGTH_PREFIX_BYTES = 4;
/** A watch that skips nothing ends when its reader is this far behind, and is later opened again. */
const UNREAD_BYTES_MAX = 1_048_576;
const PING = new Uint8Array();

/** Whether a watch needs every message, or may skip to the latest if its reader is slow. */
interface Skipping {
  readonly keepsAll: boolean;
}

/**
 * Sends the attempt that opens a watch, over a WebSocket if the client has one. The body of a
 * success is then a `SocketWatch`.
 */
export async function sendWatch(
  attempt: Attempt,
  { send, keepsAll }: Skipping & { readonly send: (attempt: Attempt) => Promise<AttemptResult> },
): Promise<AttemptResult> {
  const sizeOf = ({ message }: SocketMessage) => typeof message === "string" ? message.length : 0;
  const sent: { watch?: SocketWatch } = {};
  const result = await send({
    ...attempt,
    operation: { ...attempt.operation, isSmall: true },
    onWatchSent(socket, id) {
      const unread = new UnreadMessages({ keepsAll, sizeOf, sizeMax: UNREAD_BYTES_MAX });
      sent.watch = new SocketWatch(unread).follow(socket, id);
    },
  });
  if (sent.watch !== undefined && result.kind === "success") return { ...result, body: sent.watch };
  sent.watch?.cancel();
  return result;
}

/** Yields the messages of a watch on a socket until it ends, or the signal is aborted. */
export async function* socketFramesOf(
  watch: SocketWatch,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void, undefined> {
  if (signal.aborted) return watch.cancel();
  onAbort(signal, () => watch.cancel());
  for (let message; typeof (message = (await watch.unread.next())?.message) === "string";) {
    yield Uint8Array.fromBase64(message);
  }
}

/**
 * Yields whole messages until the stream ends or breaks, or the signal is aborted. A part of a message
 * counts as a ping, so that a large one on a slow link is not taken for silence.
 */
export async function* httpFramesOf(
  stream: ReadableStream<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void, undefined> {
  const length = new Uint8Array(LENGTH_PREFIX_BYTES);
  let target = length;
  let filled = 0;
  try {
    for await (let chunk of chunksOf(stream, signal)) {
      for (;;) {
        const part = chunk.subarray(0, target.length - filled);
        target.set(part, filled);
        filled += part.length;
        chunk = chunk.subarray(part.length);
        if (filled < target.length) break;
        filled = 0;
        if (target !== length) yield target;
        target = target === length
          ? new Uint8Array(new DataView(length.buffer).getUint32(0, true))
          : length;
      }
      if (target !== length) yield PING;
    }
  } catch {
    // The connection has broken, and the watch opens another.
  }
}

/**
 * Reads frames as fast as they arrive, so that they hold up no other stream of their connection. The
 * caller must end the source when it stops iterating.
 */
export async function* readAhead(
  frames: AsyncIterable<Uint8Array>,
  { keepsAll }: Skipping,
): AsyncGenerator<Uint8Array, void, undefined> {
  const sizeOf = ({ length }: Uint8Array) => length;
  const unread = new UnreadMessages({ keepsAll, sizeOf, sizeMax: UNREAD_BYTES_MAX });
  void (async () => {
    for await (const frame of frames) if (!unread.add(frame)) return;
    unread.end();
  })();
  for (let frame; (frame = await unread.next()) !== null;) yield frame;
}
