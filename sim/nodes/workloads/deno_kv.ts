// The workload that tests the Deno KV API: watches, atomic writes and lists. Each step writes a
// "folder", a group of keys with the same first part, and waits until a watch reports the write.
// `checkers/ledger.ts` checks every value that the watch or a list returns.
//
// `DENO_KV_WORKLOAD` runs the step with `@raftkv/denokv`. The endurance tests run the same step,
// `runWatchWriteListStep`, with Deno's own client against real processes.

import { AssertionError } from "@std/assert";
import type { Value } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import type { DenoKv, KvEntryMaybe } from "@raftkv/denokv";
import { revisionOf, storeKeyOf } from "../clients/deno_kv_client.ts";
import type { RandomDataSource } from "./draw.ts";
import { digestOf, type ObservedValuesByKey, type WriteLedger } from "./checkers/ledger.ts";
import type { Workload } from "./workload.ts";

/**
 * The workload that tests Deno KV's watches, atomic writes and lists, with `@raftkv/denokv` as its
 * client.
 */
export const DENO_KV_WORKLOAD: Workload = {
  rule: "watch",
  users: 3,
  pauseMs: 1_000,
  create: ({ ledger }) => ({
    async step(user) {
      const { draw } = user;
      await using kv = await user.openKv("data");
      await runWatchWriteListStep(kv, {
        ledger,
        draw,
        valueBytesMax: LIMITS.valueBytesMax,
      });
    },
  }),
};

/** The options of `runWatchWriteListStep`. */
interface WatchWriteListOptions {
  readonly ledger: WriteLedger;
  readonly draw: RandomDataSource;
  readonly valueBytesMax: number;
}

/**
 * Runs one step of the Deno KV workload on a "folder", a group of keys with the same first part. It
 * watches the folder's first key, writes all its keys, waits for the watch, and lists the folder.
 */
export async function runWatchWriteListStep(
  kv: DenoKv,
  { ledger, draw, valueBytesMax }: WatchWriteListOptions,
): Promise<void> {
  const length = draw.chance(0.03) ? draw.limit(1_000) : draw.pick([1, 2, 20]);
  const folder = `${length}-${draw.between(1, 2)}`;
  const watch = kv.watch<[Value]>([[folder, "0"]]).values();
  const next = async () => {
    const { done, value: entries } = await watch.next();
    if (done) throw new AssertionError("A watch ended by itself");
    for (const [key, version] of denoEntriesToObservedValues(entries)) {
      ledger.checkSeen(key, version);
    }
    return entries[0];
  };
  try {
    let seen = await next();
    const isChecked = draw.chance(0.5);
    const atomic = isChecked ? kv.atomic().check(seen) : kv.atomic();
    const changes = Array.from({ length }, (_, index) => {
      const value = drawValue(draw, Math.floor(valueBytesMax / length));
      atomic.set([folder, `${index}`], value);
      return { key: storeKeyOf([folder, `${index}`]), value };
    });
    const revision = await ledger.write(changes, async () => {
      const result = await atomic.commit();
      return result.ok ? revisionOf(result) : null;
    });
    while (seen.versionstamp === null || revisionOf(seen) < (revision ?? 0)) seen = await next();
  } finally {
    await watch.return?.();
  }
  const list = kv.list<Value>({ prefix: [folder] });
  await ledger.read(
    { prefix: storeKeyOf([folder]) },
    () => Array.fromAsync(list).then(denoEntriesToObservedValues),
  );
}

/**
 * Returns bytes of at most `bytesMax`, or any value of a third of that size. The margin allows for
 * V8's serialization, which can take more bytes.
 */
function drawValue(draw: RandomDataSource, bytesMax: number): Value {
  if (draw.chance(0.5)) return draw.value(Math.floor(bytesMax / 3));
  return new TextEncoder().encode(draw.text(draw.size(bytesMax)));
}

function denoEntriesToObservedValues(entries: readonly KvEntryMaybe<Value>[]): ObservedValuesByKey {
  return new Map(
    entries.filter((entry) => entry.versionstamp !== null).map((entry) => [
      storeKeyOf(entry.key),
      { digest: digestOf(entry.value), revision: revisionOf(entry) },
    ]),
  );
}
