// Self-clocked fair queueing (Golestani, 1994). Items leave in the order of their virtual finish
// times: the times at which they would end if all were served at once. So each owner gets an equal
// share of the cost, and a cheap item goes before a costly one that arrived with it.

/** The client that sent a request. Its credential is empty until it has presented one. */
export interface Sender {
  readonly credential: string;
  readonly address: string;
}

/**
 * Returns the key under which a client is queued fairly: its credential, or else its address.
 * Clients with the same key get one share together.
 */
export function fairnessKeyOf({ credential, address }: Sender): string {
  return credential || address;
}

/** An item of a fair queue. */
export interface FairQueueItem {
  readonly owner: string;
  readonly cost: number;
}

/**
 * A queue that shares service fairly, by cost: first among owners, then among the items of each
 * owner.
 */
export class FairQueue<Item extends FairQueueItem> {
  readonly #owners = new VirtualFinishTimeHeap<string>();
  readonly #itemsOf = new Map<string, VirtualFinishTimeHeap<Item>>();

  get isEmpty(): boolean {
    return this.#itemsOf.size === 0;
  }

  add(item: Item): void {
    let items = this.#itemsOf.get(item.owner);
    if (items === undefined) {
      this.#itemsOf.set(item.owner, items = new VirtualFinishTimeHeap());
      this.#owners.add(item.owner, item.cost);
    }
    items.add(item, item.cost);
  }

  /** Removes and returns the next item. */
  take(): Item | undefined {
    const owner = this.#owners.take();
    if (owner === undefined) return undefined;
    const items = this.#itemsOf.get(owner)!;
    const item = items.take();
    if (items.first === undefined) this.#itemsOf.delete(owner);
    else this.#owners.add(owner, items.first.cost);
    return item;
  }

  /** Removes the items for which `isKept` is false. The others keep their order. */
  retain(isKept: (item: Item) => boolean): void {
    for (const [owner, items] of this.#itemsOf) {
      items.retain(isKept);
      if (items.first === undefined) this.#itemsOf.delete(owner);
    }
    this.#owners.retain((owner) => this.#itemsOf.has(owner));
  }
}

interface HeapEntry<Item> {
  readonly item: Item;
  /** The virtual finish time: the heap's virtual time when the item was added, plus its cost. */
  readonly finish: number;
  /** Orders entries with the same finish time. */
  readonly arrival: number;
}

/** A binary min-heap of items, ordered by their virtual finish times. */
class VirtualFinishTimeHeap<Item> {
  #heap: HeapEntry<Item>[] = [];
  #virtualTime = 0;
  #arrivals = 0;

  get first(): Item | undefined {
    return this.#heap[0]?.item;
  }

  add(item: Item, cost: number): void {
    const heap = this.#heap;
    const entry = { item, finish: this.#virtualTime + cost, arrival: this.#arrivals++ };
    let at = heap.length;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (compareByFinishTime(heap[parent]!, entry) < 0) break;
      heap[at] = heap[parent]!;
      at = parent;
    }
    heap[at] = entry;
  }

  take(): Item | undefined {
    const first = this.#heap[0];
    if (first === undefined) return undefined;
    const last = this.#heap.pop()!;
    if (last !== first) this.#sink(last, 0);
    this.#virtualTime = first.finish;
    return first.item;
  }

  retain(isKept: (item: Item) => boolean): void {
    this.#heap = this.#heap.filter(({ item }) => isKept(item));
    for (let at = (this.#heap.length >> 1) - 1; at >= 0; at--) this.#sink(this.#heap[at]!, at);
  }

  /** Places an entry at position `from`, and sifts it down until the heap order holds. */
  #sink(entry: HeapEntry<Item>, from: number): void {
    const heap = this.#heap;
    let at = from;
    for (let child; (child = 2 * at + 1) < heap.length; at = child) {
      if (child + 1 < heap.length && compareByFinishTime(heap[child + 1]!, heap[child]!) < 0) {
        child++;
      }
      if (compareByFinishTime(entry, heap[child]!) < 0) break;
      heap[at] = heap[child]!;
    }
    heap[at] = entry;
  }
}

function compareByFinishTime(a: HeapEntry<unknown>, b: HeapEntry<unknown>): number {
  return a.finish - b.finish || a.arrival - b.arrival;
}
