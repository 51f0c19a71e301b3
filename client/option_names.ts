// Refuses options that a call does not know. Neither `deno run` nor Node checks types. A write that
// ignored a misspelled `ifUnchanged` would be unconditional, and a list that ignored a misspelled
// `prefix` would have all keys.

import { checkOptionsType, describeType } from "@raftkv/core/api";

/**
 * The requirement on an option's value. A `selector` must be a string if it is present, since
 * an undefined one would select more keys, or the default queue. A `flag` must be a boolean or undefined, since the client
 * would take anything else for false. With `true`, the code that uses the value checks it.
 */
type OptionKind = true | "selector" | "flag";

/**
 * The names of all options of a type. A literal of this type can neither lack one nor add one. Spread
 * only the names of a type that it extends, since the compiler does not look for extra names there.
 */
export type OptionNames<Options> = Readonly<Record<keyof NonNullable<Options>, OptionKind>>;

/**
 * Checks the names of a call's options. An unknown name fails even if its value is undefined, so
 * that the mistake shows at the first call.
 *
 * @throws {TypeError} with the first unknown name, for a selector or a flag of another type, or if
 *   the options are no object
 */
export function checkOptionNames(
  options: object | undefined,
  known: Readonly<Record<string, OptionKind>>,
): void {
  if (options === undefined) return;
  checkOptionsType(options);
  if (Object.getPrototypeOf(options) !== Object.prototype) checkSelectorsAreOwn(options, known);
  for (const name in options) {
    if (known[name] === true) continue;
    const value = options[name as never] as unknown;
    if (known[name] === "selector") checkString(name, value);
    else if (known[name] !== "flag") {
      const names = Object.keys(known).join(", ");
      throw new TypeError(`Unknown option ${JSON.stringify(name)}; the options are ${names}`);
    } else if (value !== undefined && typeof value !== "boolean") {
      throw new TypeError(`The option ${name} must be true or false`);
    }
  }
}

/** A copy of the options would lack an inherited selector, such as a getter of a class. */
function checkSelectorsAreOwn(options: object, known: Readonly<Record<string, OptionKind>>): void {
  for (const name in known) {
    if (known[name] !== "selector" || !(name in options) || Object.hasOwn(options, name)) continue;
    throw new TypeError(`The ${name} must not be inherited: Pass a plain object`);
  }
}

/**
 * Returns an argument that must be a string. Joined to a prefix, any other value would become one.
 *
 * @throws {TypeError} if it is no string
 */
export function checkString(name: string, value: unknown): string {
  if (typeof value === "string") return value;
  throw new TypeError(`The ${name} must be a string, not ${describeType(value)}`);
}
