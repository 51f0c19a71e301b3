// The real client of Deno KV's protocol, `@raftkv/denokv`.

import { type DenoKv, type KvU64, openKv } from "@raftkv/denokv";
import { connectOptionsOf } from "./native_client.ts";
import type { Entry, Program, StoreClient } from "./store_client.ts";

/** Opens the default database. Deno KV has no versions, so each write also counts itself in a second key. */
export function denoKvClient(program: Program): StoreClient {
  const opening = openKv(connectOptionsOf(program));
  return {
    name: "Deno KV",
    keyspace: "deno_kv",
    isPlain: false,
    async put(key, value) {
      const write = (await opening).atomic().set([key, "value"], value).sum([key, "writes"], 1n);
      const result = await write.commit();
      if (!result.ok) throw new Error("A write without checks has failed a check");
      return revisionOf(result.versionstamp);
    },
    async get(key) {
      const [value, writes] = await (await opening).getMany([[key, "value"], [key, "writes"]]);
      return value.versionstamp === null ? null : entryOf(value, writes.value);
    },
  };
}

/** Reads all keys with a prefix. */
export async function listDenoKvEntries(kv: DenoKv, prefix: string): Promise<Entry[]> {
  const range = { start: [prefix], end: [`${prefix}~`] };
  const all = await Array.fromAsync(kv.list(range, { batchSize: 500 }));
  return all.flatMap((each, at) => at % 2 === 0 ? [entryOf(each, all[at + 1]?.value)] : []);
}

function entryOf(
  { key, value, versionstamp }: { key: readonly unknown[]; value: unknown; versionstamp: string },
  writes: unknown,
): Entry {
  const version = Number((writes as KvU64 | null)?.value);
  return { key: String(key[0]), value: Number(value), version, revision: revisionOf(versionstamp) };
}

function revisionOf(versionstamp: string): number {
  return parseInt(versionstamp.slice(0, 16), 16);
}
