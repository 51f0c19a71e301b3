// The bodies of long responses: lists as lines, backups and the audit log.

import type { ApiError } from "@raftkv/core/api";
import type { Scheduler } from "../scheduler.ts";

/**
 * Creates each piece in a slice of the scheduler, once the client has taken the last one: a slow client
 * costs no memory, and a fast one delays no other.
 *
 * @param options `check` returns the failure of a client that has lost its permission. The stream then breaks off.
 */
export function pacedStream(
  pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  { scheduler, check }: { readonly scheduler: Scheduler; readonly check: () => ApiError | null },
): ReadableStream<Uint8Array> {
  return ReadableStream.from(async function* () {
    await scheduler.pause();
    for await (const piece of pieces) {
      const denial = check();
      if (denial !== null) throw denial;
      if (piece.length > 0) yield piece;
      await scheduler.pause();
    }
  }());
}
