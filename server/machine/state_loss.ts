// Recognizes the mistakes with which a program's functions lose its state. Their types forbid them, but
// `deno run` checks no types.

/**
 * Checks the return value of a program's `apply`. If using it would lose the state, describes what was
 * returned, as in "a promise"; otherwise returns null.
 */
export function describeStateLosingReturn(returned: unknown, stateBefore: unknown): string | null {
  const fields = Object(returned);
  if (maybeSilencePromise(fields)) return "a promise";
  if ("state" in fields) return maybeSilencePromise(fields.state) ? "a promise as the state" : null;
  const hadState = stateBefore !== undefined && stateBefore !== null;
  // Without `state`, only a bare result or an empty object is harmless. Any other value may be the
  // first state, returned without its `{ state }` wrapper.
  const isOnlyResult = typeof returned === "object" && returned !== null &&
    ("result" in fields || Object.keys(fields).length === 0);
  return !hadState && isOnlyResult ? null : "no state";
}

/**
 * Copies what a program's `snapshot` function has returned into a `Uint8Array`. It accepts buffers
 * and lists of numbers, and returns null for anything else.
 */
export function copySnapshotBytes(returned: unknown): Uint8Array | null {
  if (returned instanceof Uint8Array) return new Uint8Array(returned);
  if (returned instanceof ArrayBuffer || returned instanceof SharedArrayBuffer) {
    return new Uint8Array(returned).slice();
  }
  if (typeof returned !== "object" || returned === null || maybeSilencePromise(returned)) {
    return null;
  }
  if (!("length" in returned || Symbol.iterator in returned)) return null;
  const items = Array.from(returned as ArrayLike<unknown>, (item) => Number(item ?? 0));
  // A list such as `[count >> 8, count]` relies on truncation to eight bits, so any finite number
  // is accepted. A typed array such as a Float64Array would lose data that way.
  const isKept = ArrayBuffer.isView(returned) ? fitsSignedOrUnsignedByte : Number.isFinite;
  return items.every(isKept) ? new Uint8Array(items) : null;
}

/**
 * Returns whether a value is a promise, and if so ignores its rejection. Nobody awaits it, so a
 * rejection would otherwise end the process.
 */
export function maybeSilencePromise(value: unknown): boolean {
  if (!(value instanceof Promise)) return false;
  value.catch(() => {});
  return true;
}

function fitsSignedOrUnsignedByte(number: number): boolean {
  return Number.isInteger(number) && number >= -128 && number <= 255;
}
