// The Deno KV database of a golden set. It has the same entries in two parts: one that a snapshot
// contains, and one that only the log does.

import { assert, assertEquals } from "@std/assert";
import { KvU64, openKv } from "@raftkv/denokv";

type Database = Awaited<ReturnType<typeof openKv>>;

/** The time to live of what no test may see expire. */
export const TEN_YEARS_MS = 315_360_000_000;

/** In the order of their keys. The second key has more than 10,000 bytes in the store. */
const ENTRIES = [
  [Uint8Array.of(0, 255), Uint8Array.of(0xff, 0x44, 0x4b, 0x56, 1)],
  ["\x01".repeat(1_900), "long"],
  ["json", { a: [1, null] }],
  [-(2n ** 70n), new Map([[new Date(0), 1n]])],
  [-0.5, undefined],
] as const;

/** Writes one part. */
export async function fillDatabase(database: Database, part: string): Promise<void> {
  for (const [key, value] of ENTRIES) await database.set([part, "plain", key], value);
  await database.set([part, "expired"], 1, { expireIn: 1 });
  await database.set([part, "expiring"], 1, { expireIn: TEN_YEARS_MS });
  const sum = [part, "sum"];
  await database.atomic().sum(sum, 40n).sum(sum, 2n).commit();
  await database.atomic().check({ key: sum, versionstamp: null }).delete(sum).commit();
}

/** Checks that a node has both parts. */
export async function assertDatabase(url: string, token: string): Promise<void> {
  await using database = await openKv({ endpoints: [url], token, timeoutMs: 60_000 });
  for (const part of ["snapshot", "log"]) {
    const found = await Array.fromAsync(database.list({ prefix: [part, "plain"] }));
    assertEquals<unknown>(found.map(({ key, value }) => [key[2], value]), ENTRIES);
    assertEquals((await database.get([part, "sum"])).value, new KvU64(42n));
    assertEquals((await database.get([part, "expired"])).value, null);
    assert(await database.expiresAt([part, "expiring"]) instanceof Date);
  }
}
