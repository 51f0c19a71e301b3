// The default snapshot of a program's state: JSON in which an object `{"$": tag, "v": content}` stands for
// each value that JSON lacks. The text of a state without such values is its plain JSON.
//
// | Tag          | Value                                     | Content                             |
// | ------------ | ----------------------------------------- | ----------------------------------- |
// | `undefined`  | `undefined`                               | none                                |
// | `hole`       | a missing item of an array                | none                                |
// | `number`     | `NaN`, an infinity or `-0`                | its text                            |
// | `bigint`     | a `bigint`                                | its decimal text                    |
// | `Date`       | a `Date`                                  | its milliseconds                    |
// | `Uint8Array` | a `Uint8Array`                            | Base64                              |
// | `Map`        | a `Map`                                   | an array of pairs                   |
// | `Set`        | a `Set`                                   | an array                            |
// | `object`     | an object that has a property `$`         | the object                          |
// | `dictionary` | an object without a prototype             | the object                          |
// | `same`       | an object that the text has held before   | the number of objects before it     |

import { DecodeError } from "../codec/decode_error.ts";

/** A state holds a value that would not come back equal. */
export class UnsavableValueError extends Error {
  /** The steps from the state to the value, such as `.users` and `[3]`. */
  readonly path: string[] = [];
  readonly #what: string;

  /** @param what The value, as in "a function". */
  constructor(what: string) {
    super();
    this.#what = what;
  }

  override get message(): string {
    return `state${this.path.join("")} is ${this.#what}`;
  }
}

/**
 * Returns the text of a state.
 *
 * @param options With `isJsonOnly` it refuses a state that needs a tag, and `JSON.parse` reads the text.
 * @throws {UnsavableValueError} if the state would not come back equal
 * @throws {RangeError} if the state is nested too deeply, or too large for one string
 */
export function writeState(state: unknown, options: { readonly isJsonOnly: boolean }): string {
  return new StateWriter(options.isJsonOnly).textOf(state);
}

/**
 * Returns the state of a text.
 *
 * @throws {DecodeError} if {@linkcode writeState} has not written the text
 */
export function readState(text: string): unknown {
  try {
    return new StateReader().valueOf(JSON.parse(text));
  } catch (error) {
    throw error instanceof SyntaxError ? new DecodeError(error.message, 0) : error;
  }
}

type Fields = Record<string, unknown>;

class StateWriter {
  readonly #isJsonOnly: boolean;
  readonly #numbers = new Map<object, number>();

  constructor(isJsonOnly: boolean) {
    this.#isJsonOnly = isJsonOnly;
  }

  textOf(value: unknown): string {
    switch (typeof value) {
      case "string":
        return JSON.stringify(value);
      case "boolean":
        return `${value}`;
      case "number":
        if (Object.is(value, -0)) return this.#tag("number", '"-0"', "-0");
        return Number.isFinite(value) ? `${value}` : this.#tag("number", `"${value}"`, `${value}`);
      case "bigint":
        return this.#tag("bigint", `"${value}"`);
      case "undefined":
        return this.#tag("undefined", null, "undefined");
      case "object":
        return value === null ? "null" : this.#objectOrReference(value);
      default:
        return refuse(`a ${typeof value}`);
    }
  }

  #objectOrReference(value: object): string {
    const number = this.#numbers.get(value);
    if (number !== undefined) {
      return this.#tag("same", `${number}`, "an object that it holds twice");
    }
    this.#numbers.set(value, this.#numbers.size);
    if (Object.getOwnPropertySymbols(value).some((key) => isEnumerable(value, key))) {
      refuse("an object with a symbol as a key");
    }
    const prototype = Object.getPrototypeOf(value);
    if (prototype === Array.prototype) return this.#array(value as unknown[]);
    if (prototype === null) return this.#tag("dictionary", this.#fields(value as Fields));
    if (prototype !== Object.prototype) return this.#instance(value, prototype);
    const text = this.#fields(value as Fields);
    return this.#isJsonOnly || !Object.hasOwn(value, "$") ? text : this.#tag("object", text);
  }

  #instance(value: object, prototype: object): string {
    if (prototype === Uint8Array.prototype) {
      return this.#tag("Uint8Array", `"${(value as Uint8Array).toBase64()}"`);
    }
    const name = prototype.constructor?.name || "a class without a name";
    const isKnown = [Map, Set, Date].some((known) => prototype === known.prototype);
    if (!isKnown) refuse(`an instance of ${name}`);
    if (Object.keys(value).length > 0) refuse(`a ${name} with properties`);
    if (value instanceof Date) return this.#tag("Date", this.textOf(value.getTime()));
    const items = value instanceof Map
      ? Array.from(value, ([key, item]) => this.#pair(key, item))
      : Array.from(value as Set<unknown>, (item, at) => this.#within(at, item));
    return this.#tag(name, `[${items.join()}]`);
  }

  #pair(key: unknown, item: unknown): string {
    return `[${this.#within(KEY_STEP, key)},${this.#within({ key }, item)}]`;
  }

  #array(array: readonly unknown[]): string {
    const items: string[] = [];
    let count = 0;
    for (let at = 0; at < array.length; at++) {
      const isPresent = at in array;
      items.push(isPresent ? this.#within(at, array[at]) : this.#tag("hole", null, "sparse"));
      if (isPresent) count++;
    }
    if (Object.keys(array).length > count) {
      refuse("an array with properties");
    }
    return `[${items.join()}]`;
  }

  #fields(fields: Fields): string {
    const texts = Object.keys(fields).map((name) => {
      const { value, get, set } = Object.getOwnPropertyDescriptor(fields, name)!;
      if (get ?? set) refuse(`an object with the accessor ${name}`);
      return `${JSON.stringify(name)}:${this.#within(name, value)}`;
    });
    return `{${texts.join()}}`;
  }

  #within(step: Step, value: unknown): string {
    try {
      return this.textOf(value);
    } catch (error) {
      if (error instanceof UnsavableValueError) error.path.unshift(describeStep(step));
      throw error;
    }
  }

  #tag(tag: string, content: string | null, what = `a ${tag}`): string {
    if (this.#isJsonOnly) refuse(what);
    return content === null ? `{"$":"${tag}"}` : `{"$":"${tag}","v":${content}}`;
  }
}

const KEY_STEP: unique symbol = Symbol("key of a Map");

/** The way to a part of a value: a property, an index, any key of a Map, or the value under a key. */
type Step = string | number | typeof KEY_STEP | { readonly key: unknown };

function describeStep(step: Step): string {
  if (step === KEY_STEP) return ".keys()";
  if (typeof step === "number") return `[${step}]`;
  if (typeof step === "string") {
    return /^[a-z_$][\w$]*$/i.test(step) ? `.${step}` : `[${JSON.stringify(step)}]`;
  }
  const isShown = typeof step.key === "string" || typeof step.key === "number";
  return `.get(${isShown ? JSON.stringify(step.key) : "…"})`;
}

function refuse(what: string): never {
  throw new UnsavableValueError(what);
}

function isEnumerable(value: object, key: symbol): boolean {
  return Object.prototype.propertyIsEnumerable.call(value, key);
}

/** Turns the result of `JSON.parse` into the state, in place. It numbers objects in the writer's order. */
class StateReader {
  readonly #objects: object[] = [];

  valueOf(json: unknown): unknown {
    if (typeof json !== "object" || json === null) return json;
    if (Array.isArray(json)) return this.#array(json);
    const fields = json as Fields;
    return Object.hasOwn(fields, "$") ? this.#tagged(fields.$, fields.v) : this.#fields(fields);
  }

  #tagged(tag: unknown, content: unknown): unknown {
    switch (tag) {
      case "undefined":
        return undefined;
      case "number":
        return Number(content);
      case "bigint":
        return BigInt(content as string);
      case "Date":
        return this.#numbered(new Date(this.valueOf(content) as number));
      case "Uint8Array":
        return this.#numbered(Uint8Array.fromBase64(content as string));
      case "Map":
        return this.#map(content as readonly (readonly unknown[])[]);
      case "Set":
        return this.#set(content as readonly unknown[]);
      case "object":
        return this.#fields(content as Fields);
      case "dictionary":
        return this.#fields(Object.setPrototypeOf(content, null));
      case "same":
        return this.#objects[content as number] ?? fail(`Object ${content} is unknown`);
      default:
        return fail(`The tag ${tag} is unknown`);
    }
  }

  #array(array: unknown[]): unknown[] {
    this.#numbered(array);
    for (let at = 0; at < array.length; at++) {
      if ((array[at] as Fields | null)?.$ === "hole") delete array[at];
      else array[at] = this.valueOf(array[at]);
    }
    return array;
  }

  #fields(fields: Fields): Fields {
    this.#numbered(fields);
    // The property exists, so that even the name `__proto__` sets no prototype.
    for (const name of Object.keys(fields)) fields[name] = this.valueOf(fields[name]);
    return fields;
  }

  #map(pairs: readonly (readonly unknown[])[]): Map<unknown, unknown> {
    const map = this.#numbered(new Map());
    for (const [key, item] of pairs) map.set(this.valueOf(key), this.valueOf(item));
    return map;
  }

  #set(items: readonly unknown[]): Set<unknown> {
    const set = this.#numbered(new Set());
    for (const item of items) set.add(this.valueOf(item));
    return set;
  }

  #numbered<Value extends object>(value: Value): Value {
    this.#objects.push(value);
    return value;
  }
}

function fail(reason: string): never {
  throw new SyntaxError(reason);
}
