// The randomness of this machine.

/** Returns bytes of the operating system's generator, at most 65,536. */
export function systemRandomBytes(count: number): Uint8Array<ArrayBuffer> {
  return crypto.getRandomValues(new Uint8Array(count));
}
