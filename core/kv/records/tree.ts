// An ordered map with constant-time views: a B+ tree that copies a node on the first write after a view
// was taken and then changes it in place. Snapshots and reads at a fixed revision use the views.

import type { Key } from "./key.ts";
import {
  canLoseSlot,
  childIndexOf,
  type CopyOnWriteToken,
  emptyLeaf,
  hasFreeSlot,
  type InnerNode,
  insertAt,
  isUnderfull,
  type Leaf,
  lowerBound,
  mergeOrRebalance,
  newRootOver,
  type Node,
  removeAt,
  splitIfLarge,
  writableNode,
} from "./tree_node.ts";
import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "../memory/overhead.ts";

/** Read access to a {@linkcode Tree} or a view of it. */
export interface TreeReader<V> {
  /** The number of keys. */
  readonly size: number;

  /** Returns the value of `key`, or undefined. */
  get(key: Key): V | undefined;

  /**
   * Visits the pairs from `start` on, in the order of keys, until `visit` returns false. `visit` must
   * not write to the tree.
   */
  scan(start: Key, visit: PairVisitor<V>): void;

  /** Returns the first pair at or after `key`, or undefined. */
  ceiling(key: Key): Pair<V> | undefined;

  /** Returns the last pair before `key`, or the last of all if `key` is null, or undefined. */
  lower(key: Key | null): Pair<V> | undefined;

  /** Returns the number of keys from `start` to before `end`, or to the last key if that is null. */
  count(start: Key, end: Key | null): number;
}

/** A {@linkcode TreeReader} that can also look up the last key at or before a given one. */
export interface TreeReaderWithFloor<V> extends TreeReader<V> {
  /** Returns the value of the last key at or before `key`, or undefined. */
  floor(key: Key): V | undefined;
}

/** A key and its value. */
export type Pair<V> = readonly [key: Key, value: V];

/** Visits a pair. Returns whether to continue. */
export type PairVisitor<V> = (key: Key, value: V) => boolean;

/** An ordered map from keys to values. */
export class Tree<V> implements TreeReaderWithFloor<V> {
  /**
   * The copy-on-write token. Only nodes that carry it may change in place, since views share all
   * others. Taking a view replaces it.
   */
  #owner: CopyOnWriteToken = {};
  #root: Node<V> = emptyLeaf<V>(this.#owner);
  #size = 0;
  #keyBytes = 0;
  /**
   * The leaf in which `get` or `lower` last found a key. It is cached because the next write often
   * goes to the same leaf.
   */
  #lastLeaf: Leaf<V> | null = null;
  #lastIndex = 0;

  /** The number of keys. */
  get size(): number {
    return this.#size;
  }

  /** The memory of nodes and keys, without that of the values. */
  get memoryBytes(): number {
    return this.#keyBytes + this.#size * HEAP_OVERHEAD_BYTES_BY_ITEM.treeKey;
  }

  /** Returns the value of `key`, or undefined. */
  get(key: Key): V | undefined {
    const found = this.#cachedLeafOf(key);
    if (found !== null) return found.slots[this.#lastIndex];
    const leaf = leafFor(this.#root, key);
    const at = lowerBound(leaf.keys, key);
    if (leaf.keys[at] !== key) return undefined;
    this.#lastLeaf = leaf;
    this.#lastIndex = at;
    return leaf.slots[at];
  }

  /** Visits the pairs from `start` on, as {@linkcode TreeReader} describes. */
  scan(start: Key, visit: PairVisitor<V>): void {
    scanFrom(this.#root, start, visit);
  }

  /** Returns the first pair at or after `key`, or undefined. */
  ceiling(key: Key): Pair<V> | undefined {
    return firstPairAtOrAfter(this.#root, key);
  }

  /** Returns the value of the last key at or before `key`, or undefined. */
  floor(key: Key): V | undefined {
    return lastValueAtOrBefore(this.#root, key);
  }

  /** Returns the last pair before `key`, or the last of all if `key` is null, or undefined. */
  lower(key: Key | null): Pair<V> | undefined {
    if (key === null) return lastPairBefore(this.#root, key);
    const leaf = leafFor(this.#root, key);
    const at = indexBefore(leaf, key);
    if (at < 0) return lastPairBefore(this.#root, key);
    this.#lastLeaf = leaf;
    this.#lastIndex = at;
    return pairAt(leaf, at);
  }

  /** Returns the number of keys from `start` to before `end`, or to the last key if that is null. */
  count(start: Key, end: Key | null): number {
    return countKeysInRange(this.#root, start, end);
  }

  /** Sets the value of `key`. */
  set(key: Key, value: V): void {
    const found = this.#cachedLeafOf(key);
    if (found !== null) {
      found.slots[this.#lastIndex] = value;
      return;
    }
    if (this.#maybeInsertAfterLastLookup(key, value)) return;
    const root = writableNode(this.#owner, this.#root);
    const right = this.#setUnder(root, key, value);
    this.#root = right === null ? root : newRootOver(this.#owner, root, right);
  }

  /** Deletes `key`. Returns whether it existed. */
  delete(key: Key): boolean {
    const sizeBefore = this.#size;
    const found = this.#cachedLeafOf(key);
    // The deletion may merge leaves, and a leaf that has left the tree must not stay cached.
    this.#lastLeaf = null;
    if (found !== null && canLoseSlot(found)) {
      removeAt(found, this.#lastIndex);
      this.#lastLeaf = found;
      this.#lastIndex = Math.max(0, this.#lastIndex - 1);
      this.#size--;
      this.#keyBytes -= key.length;
      return true;
    }
    const root = writableNode(this.#owner, this.#root);
    this.#deleteUnder(root, key);
    this.#root = !root.isLeaf && root.slots.length === 1 ? root.slots[0]! : root;
    return this.#size < sizeBefore;
  }

  /**
   * Deletes several keys. It goes from the last to the first, so that sorted keys are removed from
   * the end of each leaf, with less shifting.
   */
  deleteAll(keys: readonly Key[]): void {
    for (let at = keys.length - 1; at >= 0; at--) {
      if (this.#lastLeaf?.keys[this.#lastIndex] !== keys[at]) this.get(keys[at]!);
      this.delete(keys[at]!);
    }
  }

  /** Returns a view of the present map in constant time. Later writes do not affect it. */
  view(): TreeReaderWithFloor<V> {
    this.#owner = {};
    const root = this.#root;
    return {
      size: this.#size,
      get: (key) => lookUpValue(root, key),
      scan: (start, visit) => {
        scanFrom(root, start, visit);
      },
      ceiling: (key) => firstPairAtOrAfter(root, key),
      floor: (key) => lastValueAtOrBefore(root, key),
      lower: (key) => lastPairBefore(root, key),
      count: (start, end) => countKeysInRange(root, start, end),
    };
  }

  /**
   * Fast path of `set`: inserts the pair right after the position of the last lookup, if it belongs
   * there and the leaf may change in place without a split. Returns whether it did.
   */
  #maybeInsertAfterLastLookup(key: Key, value: V): boolean {
    const leaf = this.#lastLeaf;
    const at = this.#lastIndex + 1;
    if (leaf === null || leaf.owner !== this.#owner || !hasFreeSlot(leaf)) return false;
    const isBehind = leaf.keys[at - 1]! < key && at < leaf.keys.length && key < leaf.keys[at]!;
    if (!isBehind) return false;
    insertAt(leaf, at, [key, value]);
    this.#size++;
    this.#keyBytes += key.length;
    return true;
  }

  /**
   * Returns the leaf of `key` if the last lookup found it and the leaf may change in place, else null.
   */
  #cachedLeafOf(key: Key): Leaf<V> | null {
    const leaf = this.#lastLeaf;
    // If a leaf may change in place, so may all branches above it: none of them needs a copy.
    const isOwn = leaf !== null && leaf.owner === this.#owner;
    return isOwn && leaf.keys[this.#lastIndex] === key ? leaf : null;
  }

  /** Sets a value below `node`. Returns the new right neighbour if `node` was split, else null. */
  #setUnder(node: Node<V>, key: Key, value: V): Node<V> | null {
    if (node.isLeaf) {
      const at = lowerBound(node.keys, key);
      if (node.keys[at] === key) {
        node.slots[at] = value;
        return null;
      }
      insertAt(node, at, [key, value]);
      this.#size++;
      this.#keyBytes += key.length;
      return splitIfLarge(node, at);
    }
    const at = childIndexOf(node.keys, key);
    const right = this.#setUnder(this.#writableChild(node, at), key, value);
    if (right === null) return null;
    insertAt(node, at + 1, [right.keys[0]!, right]);
    return splitIfLarge(node, at + 1);
  }

  #deleteUnder(node: Node<V>, key: Key): void {
    if (node.isLeaf) {
      const at = lowerBound(node.keys, key);
      if (node.keys[at] !== key) return;
      removeAt(node, at);
      this.#size--;
      this.#keyBytes -= key.length;
      return;
    }
    const at = childIndexOf(node.keys, key);
    const child = this.#writableChild(node, at);
    this.#deleteUnder(child, key);
    if (isUnderfull(child) && node.slots.length > 1) this.#rebalance(node, Math.max(0, at - 1));
  }

  /** Merges or rebalances the child at `at` and its right neighbour. */
  #rebalance(branch: InnerNode<V>, at: number): void {
    const right = mergeOrRebalance(this.#writableChild(branch, at), branch.slots[at + 1]!);
    if (right === null) return removeAt(branch, at + 1);
    branch.keys[at + 1] = right.keys[0]!;
    branch.slots[at + 1] = right;
  }

  #writableChild(branch: InnerNode<V>, at: number): Node<V> {
    const child = writableNode(this.#owner, branch.slots[at]!);
    branch.slots[at] = child;
    return child;
  }
}

function lookUpValue<V>(root: Node<V>, key: Key): V | undefined {
  const { keys, slots } = leafFor(root, key);
  const at = lowerBound(keys, key);
  return keys[at] === key ? slots[at] : undefined;
}

/** Returns the leaf that contains `key`, if any does. */
function leafFor<V>(root: Node<V>, key: Key): Leaf<V> {
  let node = root;
  while (!node.isLeaf) node = node.slots[childIndexOf(node.keys, key)]!;
  return node;
}

/** Visits the pairs below `node`. Returns whether to continue. */
function scanFrom<V>(node: Node<V>, start: Key, visit: PairVisitor<V>): boolean {
  if (node.isLeaf) {
    for (let i = lowerBound(node.keys, start); i < node.keys.length; i++) {
      if (!visit(node.keys[i]!, node.slots[i]!)) return false;
    }
    return true;
  }
  for (let i = childIndexOf(node.keys, start); i < node.slots.length; i++) {
    if (!scanFrom(node.slots[i]!, start, visit)) return false;
  }
  return true;
}

function firstPairAtOrAfter<V>(node: Node<V>, key: Key): Pair<V> | undefined {
  if (node.isLeaf) return pairAt(node, lowerBound(node.keys, key));
  const at = childIndexOf(node.keys, key);
  // The child that would hold the key may end before it; the next one then begins after it.
  const found = firstPairAtOrAfter(node.slots[at]!, key);
  const next = node.slots[at + 1];
  return found ?? (next === undefined ? undefined : firstPairAtOrAfter(next, key));
}

function lastValueAtOrBefore<V>(root: Node<V>, key: Key): V | undefined {
  const { keys, slots } = leafFor(root, key);
  const at = lowerBound(keys, key);
  if (keys[at] === key) return slots[at];
  return at > 0 ? slots[at - 1] : lastPairBefore(root, key)?.[1];
}

function lastPairBefore<V>(node: Node<V>, key: Key | null): Pair<V> | undefined {
  if (node.isLeaf) return pairAt(node, indexBefore(node, key));
  const at = key === null ? node.slots.length - 1 : childIndexOf(node.keys, key);
  const found = lastPairBefore(node.slots[at]!, key);
  const previous = node.slots[at - 1];
  return found ?? (previous === undefined ? undefined : lastPairBefore(previous, null));
}

function indexBefore(node: Node<unknown>, key: Key | null): number {
  return (key === null ? node.keys.length : lowerBound(node.keys, key)) - 1;
}

function pairAt<V>({ keys, slots }: Leaf<V>, at: number): Pair<V> | undefined {
  return at >= 0 && at < keys.length ? [keys[at]!, slots[at]!] : undefined;
}

function countKeysInRange(node: Node<unknown>, start: Key | null, end: Key | null): number {
  if (node.isLeaf) {
    const from = start === null ? 0 : lowerBound(node.keys, start);
    return Math.max(0, indexBefore(node, end) + 1 - from);
  }
  const first = start === null ? 0 : childIndexOf(node.keys, start);
  const last = end === null ? node.slots.length - 1 : childIndexOf(node.keys, end);
  let count = 0;
  for (let at = first; at <= last; at++) {
    // Whatever lies between the first and the last child lies within the bounds.
    count += countKeysInRange(
      node.slots[at]!,
      at === first ? start : null,
      at === last ? end : null,
    );
  }
  return count;
}
