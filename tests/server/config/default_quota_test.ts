// The default quota that follows from a node's memory, heap and disk.

import { assertEquals, assertGreaterOrEqual, assertLessOrEqual } from "@std/assert";
import {
  allowanceWithin,
  diskBytesMaxOf,
  type QuotaLimits,
  quotaWithin,
  residentBytesMaxOf,
} from "../../../server/config/memory_limits.ts";

const MIB = 2 ** 20;
const SIZES_MIB = Array.from({ length: 16_384 }, (_, at) => at + 1);
const NO_DISK = { diskBytes: 0 };

/** Returns the quota in MiB. The heap and the disk are large, unless they are given. */
function quotaOf(memoryMiB: number, limits: Partial<QuotaLimits> = {}): number {
  const large = { heapBytes: Infinity, diskBytes: Infinity };
  return quotaWithin({ memoryBytes: memoryMiB * MIB, ...large, ...limits }) / MIB;
}

Deno.test("the default quota is half of the memory from 1 GiB on, and less on a small machine", () => {
  const quotas = [256, 460, 1_024, 2_048, 65_536].map((mib) => quotaOf(mib));
  assertEquals(quotas, [8, 99, 512, 1_024, 32_768]);
});

Deno.test("more memory never gives a smaller default quota", () => {
  for (const limits of [{}, { isEmbedded: true }, NO_DISK, { diskBytes: 4_096 * MIB }]) {
    for (const mib of SIZES_MIB) {
      assertGreaterOrEqual(quotaOf(mib + 1, limits), quotaOf(mib, limits), `${mib} MiB`);
    }
  }
});

Deno.test("a node with the default quota fits its memory by the rule, also in a burst", () => {
  for (const mib of SIZES_MIB.filter((each) => each >= 384)) {
    const ruleBytes = residentBytesMaxOf(quotaOf(mib) * MIB, allowanceWithin(mib * MIB));
    assertLessOrEqual(ruleBytes, mib * MIB, `${mib} MiB`);
  }
});

Deno.test("a node without a directory has a quarter of what the runtime and bursts leave", () => {
  const quotas = [416, 460, 512, 1_024, 2_048, 4_096].map((mib) => quotaOf(mib, NO_DISK));
  assertEquals(quotas, [8, 19, 32, 135, 306, 647]);
});

Deno.test("the default quota fits the disk by the rule, but is never below that of a node without one", () => {
  const diskBytes = 2_048 * MIB;
  assertEquals(diskBytesMaxOf(quotaOf(1_024, { diskBytes }) * MIB), diskBytes);
  assertEquals(quotaOf(4_096, { diskBytes }), quotaOf(4_096, NO_DISK));
});

Deno.test("an embedded node leaves memory for its app", () => {
  assertEquals([460, 1_024, 2_048].map((mib) => quotaOf(mib, { isEmbedded: true })), [
    19,
    294,
    864,
  ]);
});
