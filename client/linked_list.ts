// A queue from which any item can leave. In a large `Set`, finding the first item gets slow as
// earlier ones are deleted.

/** The place of an item in a {@linkcode LinkedList}. */
export interface ListNode<Item> {
  readonly item: Item;
  previous: ListNode<Item> | undefined;
  next: ListNode<Item> | undefined;
}

/** A doubly linked list. */
export class LinkedList<Item> {
  first: ListNode<Item> | undefined;
  last: ListNode<Item> | undefined;
  size = 0;

  /** Appends an item, and returns its place. */
  add(item: Item): ListNode<Item> {
    const node = { item, previous: this.last, next: undefined };
    if (this.last === undefined) this.first = node;
    else this.last.next = node;
    this.size++;
    return this.last = node;
  }

  /** Removes an item. Does nothing if it has left already. */
  delete(node: ListNode<Item>): void {
    const { previous, next } = node;
    if (previous === undefined && node !== this.first) return;
    if (previous === undefined) this.first = next;
    else previous.next = next;
    if (next === undefined) this.last = previous;
    else next.previous = previous;
    node.previous = node.next = undefined;
    this.size--;
  }
}
