// The rule for a request that deletes every key. An unset variable easily makes a prefix empty, so
// such a request must say `all`. Log entries, etcd's API and Deno KV have no such rule.

/** The fields with which a native request names the keys to delete. */
type DeletionFields =
  & { readonly [Name in "key" | "prefix" | "start" | "end"]?: string | undefined }
  & { readonly all?: boolean | undefined };

/**
 * Returns what is wrong with the field `all` of a deletion, as the end of a sentence that begins with
 * that field; null if nothing is.
 */
export function faultOfAll({ key, prefix, start, end, all }: DeletionFields): string | null {
  if (all === true) {
    const hasSelector = (key ?? prefix ?? start ?? end) !== undefined;
    return hasSelector ? "cannot be combined with a key, a prefix or a bound" : null;
  }
  // No key is empty, so the first possible one is a zero byte.
  const coversAll = (key ?? end) === undefined && !prefix && (start ?? "") <= "\0";
  return coversAll ? "must be true to delete every key; otherwise name the keys to delete" : null;
}
