// The keys of a write, to find out whether its order matters relative to another.

import type { OperationFields, Touch } from "../wire/operation.ts";

/** The keys that one write changes or checks. */
export class TouchedKeys {
  readonly #keys = new Map<string, Touch>();
  readonly #prefixes: Touch[] = [];

  constructor(touches: readonly Touch[]) {
    for (const touch of touches) {
      const { key, isPrefix } = touch;
      if (isPrefix) this.#prefixes.push(touch);
      else this.#keys.set(key, commute(touch, this.#keys.get(key) ?? touch) ? touch : { key });
    }
  }

  /** Whether the result of two writes may depend on their order. */
  conflictsWith(other: TouchedKeys): boolean {
    if (other.#keys.size < this.#keys.size) return other.conflictsWith(this);
    for (const touch of this.#keys.values()) {
      const same = other.#keys.get(touch.key);
      if (same !== undefined && !commute(touch, same)) return true;
    }
    return this.#covers(other) || other.#covers(this);
  }

  #covers(other: TouchedKeys): boolean {
    return this.#prefixes.some((prefix) =>
      [...other.#keys.values(), ...other.#prefixes].some((touch) =>
        touch.key.startsWith(prefix.key) && !commute(touch, prefix)
      )
    );
  }
}

function commute(one: Touch, other: Touch): boolean {
  return one.kind !== undefined && one.kind === other.kind;
}

/** The operations that use keys, in a request or in a transaction, with their kinds of use. */
const KIND_BY_OPERATION = new Map<string, string | undefined>([
  ["put", undefined],
  ["delete", undefined],
  ["deleteRange", undefined],
  ["increment", "sum"],
  ["get", "read"],
  ["range", "read"],
]);

/** Returns the keys of a native write. A range counts as the prefix that its bounds share. */
export function touchesOf(op: string, fields: OperationFields): readonly Touch[] {
  if (op === "txn") {
    const [compares, success, failure] = [fields.compare, fields.success, fields.failure]
      .map((list) => Array.isArray(list) ? list : []);
    return [...compares!.map((get) => ({ get })), ...success!, ...failure!].flatMap((each) =>
      Object.keys(each).flatMap((name) => touchesOf(name, Object(each[name])))
    );
  }
  if (!KIND_BY_OPERATION.has(op)) return [];
  const kind = KIND_BY_OPERATION.get(op);
  const { key, prefix, start = "", end = "" } = fields as Record<string, string | undefined>;
  if (key !== undefined) return [{ key: `${key}`, kind }];
  return [{ key: prefix ?? commonPrefixOf(start, end), isPrefix: true, kind }];
}

/** Returns the longest text with which both texts begin. */
export function commonPrefixOf(one: string, other: string): string {
  let length = 0;
  while (length < one.length && one[length] === other[length]) length++;
  return one.slice(0, length);
}
