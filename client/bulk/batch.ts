// Divides writes into batches that each fit one request.

/** The limits on the number and total size of the items in one batch. */
export interface BatchLimits<T> {
  readonly itemsMax: number;
  /** The largest sum of the items' sizes. An item that is larger gets a batch of its own. */
  readonly sizeMax: number;
  /** Returns the size of an item. */
  readonly sizeOf: (item: T) => number;
}

/** Collects as many items as fit into one request. */
export class Batch<T> {
  readonly items: T[] = [];
  /** The total size of the items in the batch. */
  size = 0;
  readonly #limits: BatchLimits<T>;

  constructor(limits: BatchLimits<T>) {
    this.#limits = limits;
  }

  /** Adds an item if it fits, and returns whether it did. The first one always fits. */
  maybeAdd(item: T): boolean {
    const { itemsMax, sizeMax, sizeOf } = this.#limits;
    const size = this.size + sizeOf(item);
    const count = this.items.length;
    if (count > 0 && (count >= itemsMax || size > sizeMax)) return false;
    this.items.push(item);
    this.size = size;
    return true;
  }
}

/** Yields the items in their order, in batches that are as full as the limits allow. */
export function* batchesOf<T>(items: Iterable<T>, limits: BatchLimits<T>): Generator<T[]> {
  let batch = new Batch(limits);
  for (const item of items) {
    while (!batch.maybeAdd(item)) {
      yield batch.items;
      batch = new Batch(limits);
    }
  }
  if (batch.items.length > 0) yield batch.items;
}

/** Like {@linkcode batchesOf}, but also accepts an async iterable. */
export async function* batchesOfStream<T>(
  items: AsyncIterable<T> | Iterable<T>,
  limits: BatchLimits<T>,
): AsyncGenerator<T[]> {
  let batch = new Batch(limits);
  for await (const item of items) {
    while (!batch.maybeAdd(item)) {
      yield batch.items;
      batch = new Batch(limits);
    }
  }
  if (batch.items.length > 0) yield batch.items;
}
