/**
 * Finds bytes in linear time (Knuth, Morris and Pratt). The searches of the platform can take the
 * product of both lengths: seconds for one value, in which a leader sends no heartbeat.
 *
 * @module
 */

/** Returns a test of whether a value contains `part`, which is not empty. */
export function finderOf(part: Uint8Array): (value: Uint8Array) => boolean {
  // For each length of a partial match, the length of the next shorter one that ends with it.
  const fallbacks = new Int32Array(part.length + 1);
  function extend(matched: number, byte: number): number {
    while (matched > 0 && part[matched] !== byte) matched = fallbacks[matched]!;
    return part[matched] === byte ? matched + 1 : 0;
  }
  for (let at = 1; at < part.length; at++) fallbacks[at + 1] = extend(fallbacks[at]!, part[at]!);
  return (value) => {
    let matched = 0;
    for (let at = 0; at < value.length && matched < part.length; at++) {
      matched = extend(matched, value[at]!);
    }
    return matched === part.length;
  };
}
