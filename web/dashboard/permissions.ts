// Checks against the key prefixes that a token may read or write. The dashboard uses them to offer
// only what the node will allow.

/** Returns whether `key` starts with one of the prefixes. `key` may itself be a prefix. */
export function isUnderAnyPrefix(prefixes: readonly string[], key: string): boolean {
  return prefixes.some((prefix) => key.startsWith(prefix));
}

/**
 * Returns the permitted prefixes within `prefix`, sorted and without overlap. If all of it is
 * permitted, that is `prefix` itself.
 */
export function permittedPrefixesWithin(prefixes: readonly string[], prefix: string): string[] {
  if (isUnderAnyPrefix(prefixes, prefix)) return [prefix];
  const below = prefixes.filter((each) => each.startsWith(prefix)).sort();
  return below.filter((each, at) => !isUnderAnyPrefix(below.slice(0, at), each));
}
