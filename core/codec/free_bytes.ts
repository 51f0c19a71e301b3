// Frees the arrays of `transient_bytes.ts`. Clients import that file, and Node 20 lacks `transfer`.

import { TransientBuffer } from "./transient_bytes.ts";

/** Frees the whole transient array that `bytes` is a view of. It leaves any other alone. */
export function freeBytes({ buffer }: Uint8Array): void {
  if (buffer instanceof TransientBuffer && !buffer.detached) buffer.transfer(0);
}
