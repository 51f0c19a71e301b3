// Enumerations of small sets.

/** Returns all tuples of `count` values. */
export function* tuples<T>(values: readonly T[], count: number): Generator<T[]> {
  if (count === 0) return yield [];
  for (const rest of tuples(values, count - 1)) {
    for (const value of values) yield [...rest, value];
  }
}

/** Returns all subsets, including the empty one. */
export function* subsets<T>(items: readonly T[]): Generator<T[]> {
  for (const keep of tuples([true, false], items.length)) yield items.filter((_, at) => keep[at]);
}
