// The randomness of this machine.

/** Returns `count` cryptographically random bytes; `count` must be at most 65,536. */
export function systemRandomBytes(count: number): Uint8Array<ArrayBuffer> {
  return crypto.getRandomValues(new Uint8Array(count));
}
