// Notices a backup that ends early. A proxy can end a response normally although the node has broken it
// off. The lengths in the file show where it must end (storage/tools/backup.ts).

import { retryableError } from "../kv_error.ts";

/** The position of the first length, which is that of the whole header. */
const HEADER_LENGTH_AT = 12;
const LENGTH_BYTES = 4;
/** The size and the digest that follow a length of 0. */
const TRAILER_BYTES = 40;

/** Passes on the bytes of a backup, and fails if they stop before its end. */
export function requireWholeBackup(body: ReadableStream<Uint8Array>): ReadableStream<Uint8Array> {
  const field = new Uint8Array(LENGTH_BYTES);
  let fieldAt = HEADER_LENGTH_AT;
  let receivedBytes = 0;
  let wholeBytes = Infinity;
  return body.pipeThrough(
    new TransformStream<Uint8Array, Uint8Array>({
      transform(piece, controller) {
        const start = receivedBytes;
        receivedBytes += piece.length;
        while (wholeBytes === Infinity && fieldAt < receivedBytes) {
          const [from, fieldEnd] = [Math.max(fieldAt, start), fieldAt + LENGTH_BYTES];
          field.set(piece.subarray(from - start, fieldEnd - start), from - fieldAt);
          if (fieldEnd > receivedBytes) break;
          const length = new DataView(field.buffer).getUint32(0, true);
          if (length === 0) wholeBytes = fieldEnd + TRAILER_BYTES;
          fieldAt = fieldAt === HEADER_LENGTH_AT ? Math.max(length, fieldEnd) : fieldEnd + length;
        }
        controller.enqueue(piece);
      },
      flush() {
        if (receivedBytes >= wholeBytes) return;
        const message = `The backup ends early, after ${receivedBytes} bytes: Download it again`;
        throw retryableError("unrecognized", message);
      },
    }),
  );
}
