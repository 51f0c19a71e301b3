// Large byte arrays whose last user frees them. V8 collects the whole heap after each 64 MB of new
// buffers, which costs more than all that is done with them. A freed buffer does not count, and the
// allocator hands its memory out again while it is still in the processor's cache.
//
// Freeing detaches the buffer. A view that is used too late is empty, and throws when it is copied. It
// never shows the bytes of another request, as that of a reused buffer would.

/** The buffer of one array. No slab and no block of the store is one. */
export class TransientBuffer extends ArrayBuffer {}

/** Returns zeros that `freeBytes` can free. Otherwise the garbage collector does. */
export function transientBytes(sizeBytes: number): Uint8Array {
  return new Uint8Array(new TransientBuffer(sizeBytes));
}

/** Returns bytes that freeing does not affect: the given ones, or a copy if those are transient. */
export function lastingBytes(bytes: Uint8Array): Uint8Array {
  return bytes.buffer instanceof TransientBuffer ? new Uint8Array(bytes) : bytes;
}
