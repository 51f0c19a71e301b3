// The order of keys in the store: that of their bytes.

/** Compares two keys by their bytes. A node shows each byte that is not UTF-8 as a lone surrogate. */
export function compareKeys(a: string, b: string): number {
  if (a === b) return 0;
  return bytesOf(a) < bytesOf(b) ? -1 : 1;
}

/** Merges sorted lists: yields each key with its entry in each list, or undefined. */
export async function* mergeByKey<T extends { readonly key: string }>(
  lists: readonly (AsyncIterable<T> | Iterable<T>)[],
): AsyncGenerator<{ readonly key: string; readonly entries: readonly (T | undefined)[] }> {
  const iterators = lists.map((list) =>
    Symbol.asyncIterator in list ? list[Symbol.asyncIterator]() : list[Symbol.iterator]()
  );
  const next = async (at: number): Promise<T | undefined> => (await iterators[at]!.next()).value;
  const heads: (T | undefined)[] = await Promise.all(lists.map((_, at) => next(at)));
  for (;;) {
    const keys = heads.flatMap((head) => head?.key ?? []);
    if (keys.length === 0) return;
    const key = keys.reduce((a, b) => compareKeys(a, b) <= 0 ? a : b);
    const entries = heads.map((head) => head?.key === key ? head : undefined);
    yield { key, entries };
    for (const [at, entry] of entries.entries()) if (entry) heads[at] = await next(at);
  }
}

/** Converts a key into a string with one character per byte, so that `<` compares it bytewise. */
function bytesOf(key: string): string {
  return key.replace(
    /\P{ASCII}/gu,
    (character) =>
      character.isWellFormed()
        ? String.fromCharCode(...encoder.encode(character))
        : String.fromCharCode(character.charCodeAt(0) & 0xff),
  );
}

const encoder = new TextEncoder();
