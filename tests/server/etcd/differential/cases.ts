// Cases that run one after the other on a pair of stores, and the keys that they write.

import type { Request } from "../../../support/etcd/client.ts";
import type { Pair } from "./pair.ts";

/** Cases by their names. Each begins without keys. */
export type Cases = Readonly<Record<string, (pair: Pair) => Promise<void>>>;

/** Returns keys below a prefix. */
export function keys(count: number, start = "key"): string[] {
  return Array.from({ length: count }, (_, index) => `${start}/${index}`);
}

/** Returns a put of each key, for a transaction. */
export function puts(names: readonly string[], fields: Request = {}): Request[] {
  return names.map((key) => ({ request_put: { key, ...fields } }));
}

/** Puts keys below `key/`. */
export async function fill(pair: Pair, count: number, fields: Request): Promise<void> {
  const all = puts(keys(count), fields);
  while (all.length > 0) await pair.succeed("txn", { success: all.splice(0, 100) });
}
