// Two workloads that use a few shared keys as registers, to test that reads see the latest write
// (I23). Each step puts or deletes one key, and then reads one. The keys include one of the
// greatest length, and one with characters that a URL must escape.
//
// `checkers/ledger.ts` checks the reads, and `workload.ts` explains how workloads run.

import { LIMITS } from "@raftkv/core";
import { toObservedValuesByKey } from "./checkers/ledger.ts";
import type { Workload } from "./workload.ts";

/** A workload that often writes and reads a few shared keys, with values of up to 1 KiB. */
export const SMALL_VALUES_WORKLOAD: Workload = {
  rule: "serializable",
  users: 6,
  pauseMs: 120,
  create: sharedKeysScenarioFactory("data/small/", 1_024),
};

/**
 * A workload that writes and reads a few shared keys, with values of every size up to the store's
 * limit.
 */
export const LARGE_VALUES_WORKLOAD: Workload = {
  rule: "serializable",
  users: 3,
  pauseMs: 600,
  create: sharedKeysScenarioFactory("data/large/", LIMITS.valueBytesMax),
};

function sharedKeysScenarioFactory(prefix: string, valueBytesMax: number): Workload["create"] {
  const keys = [
    prefix.padEnd(LIMITS.keyBytesMax, "k"),
    `${prefix}../é ?#%2F`,
    ...Array.from({ length: 10 }, (_, index) => prefix + index),
  ];
  return ({ ledger }) => ({
    async step({ kv, draw }) {
      const [key, other] = [draw.pick(keys), draw.pick(keys)];
      if (draw.chance(0.1)) {
        await ledger.write([{ key }], async () => {
          const { deleted, revision } = await kv.delete(key);
          return deleted ? revision : null;
        });
      } else {
        const value = draw.value(valueBytesMax);
        await ledger.write([{ key, value }], async () => (await kv.put(key, value)).revision);
      }
      await ledger.read([other], async () => toObservedValuesByKey([await kv.get(other)]));
    },
  });
}
