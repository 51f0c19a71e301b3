// Frees the arrays that `transient_bytes.ts` allocates. This is a separate file because clients
// import that one, and Node 20 lacks `ArrayBuffer.prototype.transfer`.

import { TransientBuffer } from "./transient_bytes.ts";

/**
 * Frees the whole buffer behind an array at once, if `allocateTransientBytes` allocated it. All views of
 * that buffer become empty. Does nothing for any other array.
 */
export function freeIfTransient({ buffer }: Uint8Array): void {
  if (buffer instanceof TransientBuffer && !buffer.detached) buffer.transfer(0);
}
