// Each Raft term has a colour. The colours repeat after five terms, so the number is shown too.

/** Returns the class that sets the colour of a term. */
export function termClass(term: number): string {
  return `term-${term === 0 ? 0 : (term - 1) % 5 + 1}`;
}
