// The prefixes of a token. The page uses them to offer only what the node will allow.

/** Returns whether one of the prefixes covers a key, or all keys below another prefix. */
export function covers(prefixes: readonly string[], key: string): boolean {
  return prefixes.some((prefix) => key.startsWith(prefix));
}

/** Returns the parts of `prefix` that the prefixes cover, in order and without overlap. */
export function coveredParts(prefixes: readonly string[], prefix: string): string[] {
  if (covers(prefixes, prefix)) return [prefix];
  const below = prefixes.filter((each) => each.startsWith(prefix)).sort();
  return below.filter((each, at) => !covers(below.slice(0, at), each));
}
