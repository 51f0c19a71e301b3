// Adapts `@raftkv/denokv`, the real client of Deno KV's protocol, to the `StoreClient` interface
// that the workloads use.

import type { DenoKv } from "@raftkv/denokv";
import type { StoreClient } from "./store_client.ts";

/**
 * Wraps a client of the database `data`. A key such as `a/b` becomes the Deno KV key `["a", "b"]`.
 */
export function denoKvClient(opening: Promise<DenoKv>): StoreClient {
  return {
    isPlain: false,
    storeKeyOf: (key) => storeKeyOf(key.split("/")),
    put: async (key, value) => revisionOf(await (await opening).set(key.split("/"), value)),
    async get(key) {
      const found = await (await opening).get<number>(key.split("/"));
      if (found.versionstamp === null) return null;
      return { key, value: found.value, revision: revisionOf(found) };
    },
  };
}

/**
 * Returns the key under which the store keeps a Deno KV key of the database `data`. The parts must
 * be strings that need no escaping.
 */
export function storeKeyOf(key: readonly unknown[]): string {
  return `deno/data/${key.map((part) => `'${String(part)}'`).join("/")}`;
}

/** Returns the revision in a versionstamp. */
export function revisionOf({ versionstamp }: { readonly versionstamp: string }): number {
  return parseInt(versionstamp.slice(0, 16), 16);
}
