// Large byte arrays that their last user frees explicitly. V8 collects the whole heap after each 64
// MB of new buffers, which costs more than all the work that is done with those buffers. A freed
// buffer does not count towards the 64 MB, and the allocator reuses its memory while that is still
// in the CPU cache.
//
// Freeing detaches the buffer. A view that is used afterwards is empty, and throws when it is
// copied. Unlike a view of a pooled buffer, it can never show the bytes of another request.

/**
 * Marks a buffer that backs a single array, so that `freeIfTransient` may free it. Slabs and the
 * store's arena blocks are shared, and never have this class.
 */
class TransientBuffer extends ArrayBuffer {}

/**
 * Allocates a zero-filled array that `freeIfTransient` can free early. If nobody does, it is
 * garbage collected as usual.
 */
export function allocateTransientBytes(sizeBytes: number): Uint8Array {
  return new Uint8Array(new TransientBuffer(sizeBytes));
}

/**
 * Returns an array that stays valid after `freeIfTransient`: a copy if `bytes` came from
 * `allocateTransientBytes`, otherwise `bytes` itself.
 */
export function copyIfTransient(bytes: Uint8Array): Uint8Array {
  return bytes.buffer instanceof TransientBuffer ? new Uint8Array(bytes) : bytes;
}

/**
 * Frees the whole buffer behind an array at once, if `allocateTransientBytes` allocated it. All views of
 * that buffer become empty. Does nothing for any other array.
 */
export function freeIfTransient({ buffer }: Uint8Array): void {
  if (buffer instanceof TransientBuffer && !buffer.detached) buffer.transfer(0);
}
