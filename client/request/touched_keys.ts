// The keys of writes, to find those whose order matters.

import { LinkedList, type ListNode } from "../linked_list.ts";
import type { OperationFields, Touch } from "../wire/operation.ts";

/** A write's use of a key or prefix in a {@linkcode KeyIndex}. */
export interface KeyUse<Write> {
  readonly write: Write;
  readonly touch: Touch;
  /** Grows with each write that is added to the index. */
  readonly order: number;
  readonly list: LinkedList<KeyUse<Write>>;
  place?: ListNode<KeyUse<Write>>;
}

/** The keys that pending writes change or check. */
export class KeyIndex<Write> {
  readonly #byKey = new Map<string, LinkedList<KeyUse<Write>>>();
  readonly #prefixes = new LinkedList<KeyUse<Write>>();
  #order = 0;

  /** Adds a write that is later than all others. */
  add(write: Write, touches: readonly Touch[]): readonly KeyUse<Write>[] {
    const order = this.#order++;
    return touches.map((touch) => {
      let list = touch.isPrefix ? this.#prefixes : this.#byKey.get(touch.key);
      if (list === undefined) this.#byKey.set(touch.key, list = new LinkedList());
      const use: KeyUse<Write> = { write, touch, order, list };
      use.place = list.add(use);
      return use;
    });
  }

  delete(uses: readonly KeyUse<Write>[]): void {
    for (const { touch, list, place } of uses) {
      list.delete(place!);
      if (list.size === 0 && !touch.isPrefix) this.#byKey.delete(touch.key);
    }
  }

  /** Yields the earlier writes on which the result of a write may depend, the last of each key first. */
  *conflictsBefore(uses: readonly KeyUse<Write>[]): Generator<Write> {
    for (const { touch, order, list: own, place } of uses) {
      for (const list of [this.#prefixes, ...touch.isPrefix ? this.#byKey.values() : [own]]) {
        for (let node = list === own ? place!.previous : list.last; node; node = node.previous) {
          if (node.item.order < order && conflict(touch, node.item.touch)) yield node.item.write;
        }
      }
    }
  }
}

function conflict(one: Touch, other: Touch): boolean {
  if (one.kind !== undefined && one.kind === other.kind) return false;
  return covers(one, other) || covers(other, one);
}

function covers({ key, isPrefix }: Touch, other: Touch): boolean {
  return isPrefix ? other.key.startsWith(key) : other.key === key;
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
