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
//
// Neither the writer nor the reader recurses, so a state may have any depth.

import { DecodeError } from "../codec/decode_error.ts";
import { VisitedObjectNumbering } from "./object_numbers.ts";
import { isPlainJson, PLAIN_DEPTH_MAX, propertyCountOf } from "./plain_json.ts";

/**
 * A state holds a value that would not be equal after it is saved to a snapshot and restored. The
 * message gives the path to the value.
 */
export class UnsavableValueError extends Error {
  /**
   * @param path The steps from the state to the value, such as `.users` and `[3]`.
   * @param what A description of the value, such as "a function".
   */
  constructor(path: readonly string[], what: string) {
    super(`state${path.join("")} is ${what}`);
  }
}

/**
 * Serializes a state as tagged JSON.
 *
 * @throws {UnsavableValueError} if the state would not be equal after {@linkcode readState}
 * @throws {RangeError} if the state is too large for one string
 */
export function writeState(state: unknown): string {
  return isPlainJson(state) ? JSON.stringify(state) : new StateWriter().write(state);
}

/**
 * Parses tagged JSON back into a state.
 *
 * @throws {DecodeError} if the text is not JSON, or has an unknown tag or reference
 */
export function readState(text: string): unknown {
  try {
    return new StateReader().read(JSON.parse(text));
  } catch (error) {
    throw error instanceof SyntaxError ? new DecodeError(error.message, 0) : error;
  }
}

/** Maximum number of path segments in an error message. The middle of a longer path is left out. */
const SHOWN_PATH_SEGMENTS_MAX = 20;

type IndexableContainer = Record<string | number, unknown>;

/**
 * The serialized form of a value. Null means that the value is plain, and `JSON.stringify` can
 * write it.
 */
type TextOrNullIfPlain = string | null;

/**
 * Serializes a state as tagged JSON. It checks every value, but builds text only for the parts that
 * `JSON.stringify` cannot write, such as tagged values, and the containers around them. Each plain
 * subtree is left to one call of `JSON.stringify`.
 */
class StateWriter {
  readonly #numbers = new VisitedObjectNumbering();
  /** The container of the value that is being visited; null at the root. */
  #current: ContainerBeingWritten | null = null;

  write(state: unknown): string {
    let text = this.#visit(state);
    for (let container = this.#current; container !== null; container = this.#current) {
      if (text !== null) container.writeItem(text);
      if (++container.at < container.length) {
        text = this.#visitItem(container);
      } else {
        this.#current = container.parent;
        text = this.#close(container);
      }
    }
    return text ?? JSON.stringify(state);
  }

  #visitItem(container: ContainerBeingWritten): TextOrNullIfPlain {
    const { items, names, at } = container;
    if (names !== null) {
      const { value, get, set } = Object.getOwnPropertyDescriptor(items, names[at]!)!;
      if (get ?? set) throwUnsavable(container.parent, `an object with the accessor ${names[at]}`);
      return this.#visit(value);
    }
    const item = items[at];
    if (item !== undefined || at in items) return this.#visit(item);
    container.holes++;
    return taggedText("hole", null);
  }

  /**
   * Serializes a value that is not a container. For a container, makes it the current one so that
   * its items are visited next, and returns null.
   */
  #visit(value: unknown): TextOrNullIfPlain {
    if (typeof value === "string" || typeof value === "boolean" || value === null) return null;
    if (typeof value === "object") return this.#visitObject(value);
    if (typeof value === "number") {
      if (Object.is(value, -0)) return taggedText("number", '"-0"');
      return Number.isFinite(value) ? null : taggedText("number", `"${value}"`);
    }
    if (typeof value === "bigint") return taggedText("bigint", `"${value}"`);
    if (value === undefined) return taggedText("undefined", null);
    return throwUnsavable(this.#current, `a ${typeof value}`);
  }

  #visitObject(value: object): TextOrNullIfPlain {
    const number = this.#numbers.numberIfSeen(value);
    if (number !== null) return taggedText("same", `${number}`);
    if (hasSymbolKey(value)) throwUnsavable(this.#current, "an object with a symbol as a key");
    const prototype = Object.getPrototypeOf(value);
    if (prototype === Array.prototype) return this.#open(value, null);
    if (prototype === null) return this.#open(value, "dictionary");
    if (prototype !== Object.prototype) return this.#visitInstance(value, prototype);
    return this.#open(value, "$" in value ? "object" : null);
  }

  #visitInstance(value: object, prototype: object): TextOrNullIfPlain {
    if (prototype === Uint8Array.prototype) {
      return taggedText("Uint8Array", `"${(value as Uint8Array).toBase64()}"`);
    }
    const name = prototype.constructor?.name || "a class without a name";
    const isKnown = [Map, Set, Date].some((known) => prototype === known.prototype);
    if (!isKnown) throwUnsavable(this.#current, `an instance of ${name}`);
    if (Object.keys(value).length > 0) throwUnsavable(this.#current, `a ${name} with properties`);
    if (value instanceof Set) return this.#open([...value], "Set");
    if (value instanceof Map) return this.#open(flattenMapEntries(value), "Map");
    const timeMs = (value as Date).getTime();
    return taggedText("Date", this.#visit(timeMs) ?? `${timeMs}`);
  }

  #open(items: object, tag: ContainerBeingWritten["tag"]): null {
    this.#current = new ContainerBeingWritten(items, tag, this.#current);
    return null;
  }

  #close(container: ContainerBeingWritten): TextOrNullIfPlain {
    const { items, tag, length, holes } = container;
    if (tag !== null) return taggedText(tag, container.finish());
    if (Array.isArray(items) && propertyCountOf(items) > length - holes) {
      throwUnsavable(this.#current, "an array with properties");
    }
    return container.isPlain ? null : container.finish();
  }
}

function taggedText(tag: string, content: string | null): string {
  return content === null ? `{"$":"${tag}"}` : `{"$":"${tag}","v":${content}}`;
}

/** An object, array, Map or Set whose items the writer is visiting, and its text so far. */
class ContainerBeingWritten {
  /**
   * The object or array itself. For a Set it is an array of the items, and for a Map an array of
   * alternating keys and values.
   */
  readonly items: IndexableContainer;
  /** The property names of an object; null for an array, Map or Set. */
  readonly names: readonly string[] | null;
  readonly tag: "object" | "dictionary" | "Map" | "Set" | null;
  readonly parent: ContainerBeingWritten | null;
  readonly depth: number;
  readonly length: number;
  /** The index of the item that is being visited. */
  at = -1;
  holes = 0;
  #text = "";
  /** The number of items that `#text` already contains. */
  #written = 0;

  constructor(
    items: object,
    tag: ContainerBeingWritten["tag"],
    parent: ContainerBeingWritten | null,
  ) {
    this.items = items as IndexableContainer;
    this.names = Array.isArray(items) ? null : Object.keys(items);
    this.tag = tag;
    this.parent = parent;
    this.depth = (parent?.depth ?? 0) + 1;
    this.length = (this.names ?? items as unknown[]).length;
  }

  /**
   * Whether `JSON.stringify` can write the whole container. `toJSON` is checked separately, because
   * it may exist without being enumerable.
   */
  get isPlain(): boolean {
    return this.#written === 0 && this.depth <= PLAIN_DEPTH_MAX && !("toJSON" in this.items);
  }

  /** The path segment of the current item, such as `.users` or `[3]`. */
  get pathSegment(): string {
    const name = this.names?.[this.at];
    if (name !== undefined) {
      return /^[a-z_$][\w$]*$/i.test(name) ? `.${name}` : `[${JSON.stringify(name)}]`;
    }
    if (this.tag !== "Map") return `[${this.at}]`;
    if (this.at % 2 === 0) return ".keys()";
    const key = this.items[this.at - 1];
    const isShown = typeof key === "string" || typeof key === "number";
    return `.get(${isShown ? JSON.stringify(key) : "…"})`;
  }

  /** Appends the text of the current item, after first serializing any plain items before it. */
  writeItem(text: string): void {
    this.#writePlainItems();
    this.#append(text);
  }

  /** Returns the text of all items in their brackets. */
  finish(): string {
    this.#writePlainItems();
    return this.names === null ? `[${this.#text}]` : `{${this.#text}}`;
  }

  #writePlainItems(): void {
    while (this.#written < this.at) {
      this.#append(JSON.stringify(this.items[this.names?.[this.#written] ?? this.#written]));
    }
  }

  #append(text: string): void {
    const at = this.#written++;
    if (at > 0) this.#text += ",";
    if (this.names !== null) this.#text += `${JSON.stringify(this.names[at])}:${text}`;
    else if (this.tag === "Map") this.#text += at % 2 === 0 ? `[${text}` : `${text}]`;
    else this.#text += text;
  }
}

function flattenMapEntries(map: ReadonlyMap<unknown, unknown>): unknown[] {
  const items: unknown[] = [];
  map.forEach((value, key) => items.push(key, value));
  return items;
}

function hasSymbolKey(value: object): boolean {
  for (const key of Object.getOwnPropertySymbols(value)) {
    if (Object.prototype.propertyIsEnumerable.call(value, key)) return true;
  }
  return false;
}

/**
 * Throws an `UnsavableValueError` with the path to the container's current item, or to the whole
 * state if `container` is null.
 */
function throwUnsavable(container: ContainerBeingWritten | null, what: string): never {
  const steps: string[] = [];
  for (let each = container; each !== null; each = each.parent) steps.push(each.pathSegment);
  steps.reverse();
  const hidden = steps.length - SHOWN_PATH_SEGMENTS_MAX;
  if (hidden > 0) steps.splice(SHOWN_PATH_SEGMENTS_MAX / 2, hidden, "…");
  throw new UnsavableValueError(steps, what);
}

/** Turns the result of `JSON.parse` into the state, in place. It numbers objects in the writer's order. */
class StateReader {
  readonly #objects: object[] = [];
  /** A stack of pending steps, which replaces recursion. */
  readonly #steps: (() => void)[] = [];

  read(json: unknown): unknown {
    const state = this.#valueOf(json);
    while (this.#steps.length > 0) this.#steps.pop()!();
    return state;
  }

  /**
   * Converts one JSON value. The items of a container are converted later, by the steps that this
   * pushes.
   */
  #valueOf(json: unknown): unknown {
    if (typeof json !== "object" || json === null) return json;
    const fields = json as IndexableContainer;
    return Object.hasOwn(fields, "$")
      ? this.#readTagged(fields.$, fields.v)
      : this.#readPlain(fields);
  }

  #readTagged(tag: unknown, content: unknown): unknown {
    switch (tag) {
      case "undefined":
        return undefined;
      case "number":
        return Number(content);
      case "bigint":
        return BigInt(content as string);
      case "Date":
        return this.#registerObject(new Date(this.#valueOf(content) as number));
      case "Uint8Array":
        return this.#registerObject(Uint8Array.fromBase64(content as string));
      case "Map":
        return this.#readMap(content as readonly (readonly unknown[])[]);
      case "Set":
        return this.#readSet(content as readonly unknown[]);
      case "object":
        return this.#readPlain(content as IndexableContainer);
      case "dictionary":
        return this.#readPlain(Object.setPrototypeOf(content, null));
      case "same":
        return this.#objects[content as number] ?? throwSyntaxError(`Object ${content} is unknown`);
      default:
        return throwSyntaxError(`The tag ${tag} is unknown`);
    }
  }

  #readPlain(holder: object): object {
    this.#scheduleItems(holder);
    return this.#registerObject(holder);
  }

  #readMap(pairs: readonly (readonly unknown[])[]): Map<unknown, unknown> {
    const map = this.#registerObject(new Map());
    this.#steps.push(() => pairs.forEach(([key, item]) => map.set(key, item)));
    for (const pair of pairs.toReversed()) this.#scheduleItems(pair);
    return map;
  }

  #readSet(items: readonly unknown[]): Set<unknown> {
    const set = this.#registerObject(new Set());
    this.#steps.push(() => items.forEach((item) => set.add(item)));
    this.#scheduleItems(items);
    return set;
  }

  /** Adds the steps that replace the items of an object or array by their values. */
  #scheduleItems(holder: object): void {
    const items = holder as IndexableContainer;
    const names = Array.isArray(holder) ? null : Object.keys(holder);
    for (let at = (names ?? holder as unknown[]).length - 1; at >= 0; at--) {
      const key = names?.[at] ?? at;
      const json = items[key];
      if (typeof json !== "object" || json === null) continue;
      if (names === null && (json as IndexableContainer).$ === "hole") delete items[key];
      else this.#scheduleItem(items, key);
    }
  }

  #scheduleItem(items: IndexableContainer, key: string | number): void {
    // The property already exists, so this assignment sets no prototype even if the name is
    // `__proto__`.
    this.#steps.push(() => items[key] = this.#valueOf(items[key]));
  }

  #registerObject<Value extends object>(value: Value): Value {
    this.#objects.push(value);
    return value;
  }
}

function throwSyntaxError(reason: string): never {
  throw new SyntaxError(reason);
}
