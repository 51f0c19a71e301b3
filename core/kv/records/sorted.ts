// Binary search in a sorted array.

/**
 * Counts, by binary search, the items that meet a condition. They must all come before those that
 * do not.
 */
export function partitionPoint<Item>(
  items: ArrayLike<Item>,
  isMet: (item: Item) => boolean,
): number {
  let low = 0;
  for (let high = items.length; low < high;) {
    const middle = (low + high) >>> 1;
    if (isMet(items[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}
