// Nodes of `Tree` and operations on one or two of them.

import type { Key } from "./key.ts";

/**
 * A copy-on-write token, compared by identity. A tree may change a node in place only if the node
 * carries the tree's current token.
 */
export type CopyOnWriteToken = Readonly<Record<never, never>>;

/** The fields of any tree node: sorted keys, and for each a slot with its value or child node. */
interface TreeNodeFields<Slot> {
  readonly owner: CopyOnWriteToken;
  readonly keys: Key[];
  readonly slots: Slot[];
}

/** A node of the lowest level: keys and values. */
export interface Leaf<V> extends TreeNodeFields<V> {
  readonly isLeaf: true;
}

/**
 * An inner node of the B+ tree. Each key is a lower bound of all keys below its child and greater
 * than all keys below the previous child. Only the first key of a level's leftmost node may be too
 * large for that. A search never reads the first key of a node.
 */
export interface InnerNode<V> extends TreeNodeFields<Node<V>> {
  readonly isLeaf: false;
}

/** A node of the B+ tree. */
export type Node<V> = Leaf<V> | InnerNode<V>;

/** A node with more slots than this is split. */
const SLOTS_MAX = 64;

/** A node with fewer slots than this after a deletion is merged or rebalanced with a neighbour. */
const SLOTS_MIN = 16;

/** Neighbours are merged if the result has at most this many slots, else rebalanced. */
const SLOTS_MERGED_MAX = 48;

/** Creates an empty leaf. */
export function emptyLeaf<V>(owner: CopyOnWriteToken): Leaf<V> {
  return { isLeaf: true, owner, keys: [], slots: [] };
}

/** Creates a new root above two nodes. */
export function newRootOver<V>(
  owner: CopyOnWriteToken,
  left: Node<V>,
  right: Node<V>,
): InnerNode<V> {
  return { isLeaf: false, owner, keys: [left.keys[0]!, right.keys[0]!], slots: [left, right] };
}

/** Copy on write: returns the node itself if it belongs to `owner`, and otherwise a copy that does. */
export function writableNode<V>(owner: CopyOnWriteToken, node: Node<V>): Node<V> {
  return node.owner === owner ? node : copyNodeFromIndex(owner, node, 0);
}

/** Returns the position of the first key that is not before `key`. */
export function lowerBound(keys: readonly Key[], key: Key): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keys[middle]! < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns the position of the child that may contain `key`. */
export function childIndexOf(keys: readonly Key[], key: Key): number {
  let low = 1;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (key < keys[middle]!) high = middle;
    else low = middle + 1;
  }
  return low - 1;
}

/** Inserts the pair at `at`. */
export function insertAt<Slot>(
  page: TreeNodeFields<Slot>,
  at: number,
  pair: readonly [Key, Slot],
): void {
  const { keys, slots } = page;
  // Shifting by hand takes half the time of `splice`, which also allocates an array as its result.
  keys.push(pair[0]);
  slots.push(pair[1]);
  for (let i = keys.length - 1; i > at; i--) {
    keys[i] = keys[i - 1]!;
    slots[i] = slots[i - 1]!;
  }
  keys[at] = pair[0];
  slots[at] = pair[1];
}

/** Deletes the pair at `at`. */
export function removeAt<Slot>(page: TreeNodeFields<Slot>, at: number): void {
  const { keys, slots } = page;
  const last = keys.length - 1;
  for (let i = at; i < last; i++) {
    keys[i] = keys[i + 1]!;
    slots[i] = slots[i + 1]!;
  }
  keys.pop();
  slots.pop();
}

/**
 * Splits a node that is too large, and returns its new right neighbour. Returns null if no split is
 * needed.
 *
 * A node is normally halved. If the last insertion was at its end, only the last two pairs move, so
 * that keys that arrive in order, as in a restore, leave nearly full nodes. If only one moved, keys
 * in descending order would each land at the end of the full node, and each get a node of its own.
 *
 * @param grownAt The position of the last insertion.
 */
export function splitIfLarge<V>(node: Node<V>, grownAt: number): Node<V> | null {
  const size = node.keys.length;
  if (size <= SLOTS_MAX) return null;
  const cut = grownAt === size - 1 ? size - 2 : size >>> 1;
  const right = copyNodeFromIndex(node.owner, node, cut);
  node.keys.length = cut;
  node.slots.length = cut;
  return right;
}

/** Whether a node can take one more slot without a split. */
export function hasFreeSlot(node: Node<unknown>): boolean {
  return node.keys.length < SLOTS_MAX;
}

/** Whether a node can lose one slot without becoming so small that it must be merged or rebalanced. */
export function canLoseSlot(node: Node<unknown>): boolean {
  return node.keys.length > SLOTS_MIN;
}

/** Whether a node is too small after a deletion. */
export function isUnderfull(node: Node<unknown>): boolean {
  return node.keys.length < SLOTS_MIN;
}

/**
 * Merges two neighbours into the left one, or rebalances them.
 *
 * @returns The new right neighbour of `left`, or null if there is none.
 */
export function mergeOrRebalance<V>(left: Node<V>, right: Node<V>): Node<V> | null {
  // Both kinds of nodes have the same shape. The conditions are for the type checker.
  if (left.isLeaf && right.isLeaf) appendAll(left, right);
  else if (!left.isLeaf && !right.isLeaf) appendAll(left, right);
  const size = left.keys.length;
  if (size <= SLOTS_MERGED_MAX) return null;
  const shared = copyNodeFromIndex(left.owner, left, size >>> 1);
  left.keys.length = size >>> 1;
  left.slots.length = size >>> 1;
  return shared;
}

/** Creates a node with the pairs of `node` from `from` on. */
function copyNodeFromIndex<V>(owner: CopyOnWriteToken, node: Node<V>, from: number): Node<V> {
  const keys = node.keys.slice(from);
  return node.isLeaf
    ? { isLeaf: true, owner, keys, slots: node.slots.slice(from) }
    : { isLeaf: false, owner, keys, slots: node.slots.slice(from) };
}

function appendAll<Slot>(left: TreeNodeFields<Slot>, right: TreeNodeFields<Slot>): void {
  for (let i = 0; i < right.keys.length; i++) {
    left.keys.push(right.keys[i]!);
    left.slots.push(right.slots[i]!);
  }
}
