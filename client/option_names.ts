// Refuses options that a call does not know. Neither `deno run` nor Node checks types, and a write
// that ignored a misspelled `ifUnchanged` or `ttl` would be unconditional, or would never expire.

/**
 * The names of all options of a type. A literal of this type can neither lack one nor add one. Write
 * it out beside the type, since the compiler does not look for extra names in a spread.
 */
export type OptionNames<Options> = Readonly<Record<keyof NonNullable<Options>, true>>;

/**
 * Checks the names of a call's options. An unknown name fails even if its value is undefined, so
 * that the mistake shows at the first call.
 *
 * @throws {TypeError} with the first unknown name, or if the options are no object
 */
export function checkOptionNames(
  options: object | undefined,
  known: Readonly<Record<string, true>>,
): void {
  // `isUrgent && { … }` gives no options.
  if (options && typeof options !== "object") {
    throw new TypeError(`The options must be an object, not a ${typeof options}`);
  }
  for (const name in options) {
    if (known[name] === true) continue;
    const names = Object.keys(known).join(", ");
    throw new TypeError(
      `Unknown option ${JSON.stringify(name)}; the options are ${names}`,
    );
  }
}
