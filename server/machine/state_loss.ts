// Recognizes the mistakes with which a program's functions lose its state. Their types forbid them, but
// `deno run` checks no types.

/** Returns the mistake in a return value of `apply`, as in "a promise"; null if it loses no state. */
export function mistakeOfApply(returned: unknown, stateBefore: unknown): string | null {
  const fields = Object(returned);
  if (dismissPromise(fields)) return "a promise";
  if ("state" in fields) return dismissPromise(fields.state) ? "a promise as the state" : null;
  const hadState = stateBefore !== undefined && stateBefore !== null;
  // Any other value may be a first state that lacks its wrapper.
  const isOnlyResult = typeof returned === "object" &&
    ("result" in fields || Object.keys(fields).length === 0);
  return !hadState && isOnlyResult ? null : "no state";
}

/** Returns a copy of the bytes that `snapshot` has returned, in any form; null if they are no bytes. */
export function copyOfBytes(returned: unknown): Uint8Array | null {
  if (returned instanceof Uint8Array) return new Uint8Array(returned);
  if (returned instanceof ArrayBuffer || returned instanceof SharedArrayBuffer) {
    return new Uint8Array(returned).slice();
  }
  if (typeof returned !== "object" || returned === null || dismissPromise(returned)) return null;
  if (!("length" in returned || Symbol.iterator in returned)) return null;
  const items = Array.from(returned as ArrayLike<unknown>, (item) => Number(item ?? 0));
  // A list such as `[count >> 8, count]` relies on the cut to eight bits. A Float64Array does not.
  const isKept = ArrayBuffer.isView(returned) ? fitsByte : Number.isFinite;
  return items.every(isKept) ? new Uint8Array(items) : null;
}

/** Returns whether a value is a promise. Nobody awaits it, so this keeps its rejection from ending the process. */
export function dismissPromise(value: unknown): boolean {
  if (!(value instanceof Promise)) return false;
  value.catch(() => {});
  return true;
}

function fitsByte(number: number): boolean {
  return Number.isInteger(number) && number >= -128 && number <= 255;
}
