// The colours of terms. They repeat, so a number stands beside each.

/** Returns the class that sets the colour of a term. */
export function termClass(term: number): string {
  return `term-${term === 0 ? 0 : (term - 1) % 5 + 1}`;
}
