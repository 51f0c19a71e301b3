/**
 * Finds the ranges that include given keys or overlap a range, at a cost that grows with the matches
 * and with the logarithm of the others. It is an interval tree on a treap.
 *
 * @module
 */

import type { Random } from "../../random.ts";
import { partitionPoint } from "../records/sorted.ts";

/** The keys from `start` on, and before `end` unless that is null. */
interface KeyRange {
  /** The first key. */
  readonly start: string;
  /** The key after the range. */
  readonly end: string | null;
}

interface TreapNode<Item> extends KeyRange {
  readonly item: Item;
  /** Orders the nodes with the same start. */
  readonly serial: number;
  /**
   * The treap priority, which is at least that of each child. It is random, so the tree stays
   * balanced whatever clients watch.
   */
  readonly priority: number;
  /** The greatest `end` in the subtree; null if one of its ranges is unbounded. */
  endMax: string | null;
  left: Subtree<Item>;
  right: Subtree<Item>;
}

type Subtree<Item> = TreapNode<Item> | null;

/** An interval tree of items with key ranges, which finds the items whose ranges include given keys. */
export class RangeIndex<Item> {
  readonly #nodes = new Map<Item, TreapNode<Item>>();
  readonly #random: Random;
  #root: Subtree<Item> = null;
  #serial = 0;

  /** @param random Draws the priorities of the treap. */
  constructor(random: Random) {
    this.#random = random;
  }

  /** The number of items. */
  get size(): number {
    return this.#nodes.size;
  }

  /** Returns all items. */
  items(): IteratorObject<Item> {
    return this.#nodes.keys();
  }

  /** Adds an item if it is not there. */
  add(item: Item, range: KeyRange): void {
    if (this.#nodes.has(item)) return;
    const { start, end } = range;
    const serial = this.#serial++;
    const priority = this.#random();
    const node = { item, start, end, serial, priority, endMax: end, left: null, right: null };
    this.#nodes.set(item, node);
    this.#root = insert(this.#root, node);
  }

  /** Removes an item if it is there. */
  delete(item: Item): void {
    const node = this.#nodes.get(item);
    if (node === undefined) return;
    this.#nodes.delete(item);
    this.#root = merge(...split(this.#root, node));
  }

  /**
   * Yields the items whose ranges include one of the keys, in pages. `keys` must be sorted, and
   * null matches every item. The index may change between two pages.
   */
  *matching(keys: readonly string[] | null, pageSize: number): Generator<Item[]> {
    let last: Subtree<Item> = null;
    let page: Item[];
    // No range of the subtree includes a key before `first`.
    const visit = (node: Subtree<Item>, first: string | undefined): void => {
      if (node === null || (keys !== null && !isKeyBeforeEnd(first, node.endMax))) return;
      if (last !== null && !precedes(last, node)) return visit(node.right, first);
      visit(node.left, first);
      if (page.length === pageSize) return;
      const next = keys?.[countKeysBefore(keys, node.start)];
      if ((keys === null || isKeyBeforeEnd(next, node.end)) && page.push(node.item) === pageSize) {
        last = node;
      } else visit(node.right, next);
    };
    do {
      page = [];
      visit(this.#root, keys?.[0]);
      yield page;
    } while (page.length === pageSize);
  }

  /** Returns the items whose ranges have a key in common with `range`. */
  overlapping(range: KeyRange): Item[] {
    const items: Item[] = [];
    const visit = (node: Subtree<Item>): void => {
      if (node === null || !isKeyBeforeEnd(range.start, node.endMax)) return;
      visit(node.left);
      if (!isKeyBeforeEnd(node.start, range.end)) return;
      if (isKeyBeforeEnd(range.start, node.end)) items.push(node.item);
      visit(node.right);
    };
    visit(this.#root);
    return items;
  }
}

/** Counts the sorted `keys` that are before `bound`. A null bound is after all keys. */
export function countKeysBefore(keys: readonly string[], bound: string | null): number {
  return partitionPoint(keys, (key) => isKeyBeforeEnd(key, bound));
}

function isKeyBeforeEnd(key: string | undefined, end: string | null): boolean {
  return key !== undefined && (end === null || key < end);
}

function precedes(node: TreapNode<unknown>, other: TreapNode<unknown>): boolean {
  return node.start === other.start ? node.serial < other.serial : node.start < other.start;
}

function insert<Item>(node: Subtree<Item>, added: TreapNode<Item>): TreapNode<Item> {
  if (node === null || added.priority > node.priority) {
    [added.left, added.right] = split(node, added);
    return updateSubtreeEndMax(added);
  }
  if (precedes(node, added)) node.right = insert(node.right, added);
  else node.left = insert(node.left, added);
  node.endMax = maxEndWithSubtree(node.endMax, added);
  return node;
}

/** Returns the nodes before `at` and those after it. Neither part has `at` itself. */
function split<Item>(node: Subtree<Item>, at: TreapNode<Item>): [Subtree<Item>, Subtree<Item>] {
  if (node === null) return [null, null];
  if (node === at) return [node.left, node.right];
  if (precedes(node, at)) {
    const [before, after] = split(node.right, at);
    node.right = before;
    return [updateSubtreeEndMax(node), after];
  }
  const [before, after] = split(node.left, at);
  node.left = after;
  return [before, updateSubtreeEndMax(node)];
}

function merge<Item>(before: Subtree<Item>, after: Subtree<Item>): Subtree<Item> {
  if (before === null || after === null) return before ?? after;
  if (before.priority > after.priority) {
    before.right = merge(before.right, after);
    return updateSubtreeEndMax(before);
  }
  after.left = merge(before, after.left);
  return updateSubtreeEndMax(after);
}

function updateSubtreeEndMax<Item>(node: TreapNode<Item>): TreapNode<Item> {
  node.endMax = maxEndWithSubtree(maxEndWithSubtree(node.end, node.left), node.right);
  return node;
}

function maxEndWithSubtree(end: string | null, child: Subtree<unknown>): string | null {
  return end !== null && child !== null && isKeyBeforeEnd(end, child.endMax) ? child.endMax : end;
}
