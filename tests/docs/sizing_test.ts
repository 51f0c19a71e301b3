// The table of docs/sizing.md follows the code that derives a quota, and the sizes that a store counts.

import { assertAlmostEquals, assertEquals, assertGreater, assertStringIncludes } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import {
  allowanceWithin,
  diskBytesMaxOf,
  quotaWithin,
  residentBytesMaxOf,
} from "../../server/config/memory_limits.ts";
import { read } from "../support/harness/checkout.ts";
import { rowsOf } from "./tables.ts";
import { heavy } from "../support/heavy.ts";

const MIB = 2 ** 20;
const KEYS = 200;

Deno.test(
  "the default quotas and key counts in docs/sizing.md match quotaWithin and measured key sizes",
  heavy,
  async () => {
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
      const numbers = cells.map((cell) => parseInt(cell.replaceAll(",", "")));
      const [quota = 0, documents = 0, sessions = 0, ...others] = numbers;
      const counts = [documents, sessions];
      const memoryBytes = parseFloat(memory) * (memory.includes("GiB") ? 1_024 : 1) * MIB;
      const quotaOf = (limits: object) =>
        quotaWithin({ memoryBytes, heapBytes: Infinity, diskBytes: Infinity, ...limits }) / MIB;
      const quotas = [{}, { isEmbedded: true }, { diskBytes: 0 }].map(quotaOf);
      assertEquals([quota, ...others], quotas, memory);
      counts.forEach((count, at) => assertAlmostEquals(count * sizes[at]! / (quota * MIB), 1, 0.1));
    }
  },
);

Deno.test("the rules in docs/sizing.md are the ones that the benchmark checks", () => {
  const page = read("docs/sizing.md").replaceAll(/\s+/g, " ");
  const baseBytes = residentBytesMaxOf(0);
  const burstMiB = (memoryBytes: number) =>
    (residentBytesMaxOf(0, allowanceWithin(memoryBytes)) - baseBytes) / MIB;
  const diskPerByte = diskBytesMaxOf(1) - diskBytesMaxOf(0);
  for (
    const text of [
      `${baseBytes / MIB} MiB plus ${residentBytesMaxOf(1) - baseBytes} times its quota`,
      `a third of the memory above ${2_048 - 3 * burstMiB(2_048 * MIB)} MiB`,
      `at most ${burstMiB(Infinity).toLocaleString("en")} MiB`,
      `${diskBytesMaxOf(0) / MIB} MiB plus ${diskPerByte} times the size of the store`,
    ]
  ) assertStringIncludes(page, text);
});
