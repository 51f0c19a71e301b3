// The real client of Deno KV's protocol, `@raftkv/denokv`.

import type { DenoKv } from "@raftkv/denokv";
import type { StoreClient } from "./store_client.ts";

/** Returns the client of the database `data`. */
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

/** Returns the store's name for a key of plain strings in the database `data`. */
export function storeKeyOf(key: readonly unknown[]): string {
  return `deno/data/${key.map((part) => `'${String(part)}'`).join("/")}`;
}

/** Returns the revision in a versionstamp. */
export function revisionOf({ versionstamp }: { readonly versionstamp: string }): number {
  return parseInt(versionstamp.slice(0, 16), 16);
}
