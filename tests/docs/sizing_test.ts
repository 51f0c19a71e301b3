// The table of docs/sizing.md follows the code that derives a quota, and the sizes that a store counts.

import { assertAlmostEquals, assertEquals, assertGreater, assertStringIncludes } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { APP_QUOTA_MIB, ORDINARY_QUOTAS } from "../../bench/memory/loads.ts";
import {
  allowanceWithin,
  quotaWithin,
  residentBytesMaxOf,
} from "../../server/config/memory_limits.ts";
import { read } from "../support/harness/checkout.ts";
import { rowsOf } from "./tables.ts";

const MIB = 2 ** 20;
const KEYS = 200;

Deno.test("the default quotas and key counts in docs/sizing.md match quotaWithin and measured key sizes", async () => {
  await using kv = await RaftKV.openKv({ directory: ":memory:", timeoutMs: 60_000 });
  const usedBytes = async () => {
    const { memory } = await (await kv.node.fetch(new Request(`${kv.node.url}/cluster/status`)))
      .json();
    return memory.usedBytes - memory.historyBytes;
  };
  const bytesOfEach = async (length: number, options: { expireIn?: number }) => {
    const before = await usedBytes();
    for (let at = 0; at < KEYS; at++) {
      await kv.set(["items", crypto.randomUUID()], "x".repeat(length), options);
    }
    return (await usedBytes() - before) / KEYS;
  };
  const sizes = [await bytesOfEach(2_500, {}), await bytesOfEach(200, { expireIn: 3_600_000 })];
  const rows = rowsOf(read("docs/sizing.md"));
  assertGreater(rows.length, 5);
  for (const [memory = "", ...cells] of rows) {
    const [quota = 0, ...counts] = cells.map((cell) => parseInt(cell.replaceAll(",", "")));
    const ordinaryQuota = counts.pop();
    const memoryBytes = parseFloat(memory) * (memory.includes("GiB") ? 1_024 : 1) * MIB;
    assertEquals(quotaWithin({ memoryBytes, heapBytes: Infinity }) / MIB, quota, memory);
    assertEquals(ordinaryQuota, ORDINARY_QUOTAS.get(memoryBytes / MIB) ?? NaN, memory);
    counts.forEach((count, at) => assertAlmostEquals(count * sizes[at]! / (quota * MIB), 1, 0.1));
  }
});

Deno.test("the memory rule in docs/sizing.md is the one that the benchmark checks", () => {
  const page = read("docs/sizing.md").replaceAll(/\s+/g, " ");
  const baseBytes = residentBytesMaxOf(0);
  const burstMiB = (memoryBytes: number) =>
    (residentBytesMaxOf(0, allowanceWithin(memoryBytes)) - baseBytes) / MIB;
  const copies = (hasBackups: boolean) => residentBytesMaxOf(1, 0, { hasBackups }) - baseBytes;
  const words = ["", "one", "two", "three", "four", "five"];
  for (
    const text of [
      `${baseBytes / MIB} MiB plus ${words[copies(false)]} times the size of the store`,
      `at least ${burstMiB(0)} MiB and at most ${burstMiB(Infinity).toLocaleString("en")} MiB`,
      `${words[copies(true) - copies(false)]} more times the size of the store`,
      `that quota is ${APP_QUOTA_MIB} MiB`,
    ]
  ) assertStringIncludes(page, text);
});
