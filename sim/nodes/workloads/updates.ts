// The workload that tests `kv.update`, the client's read-modify-write loop: no update is lost or
// applied twice (I22). Each step runs concurrent updates of one shared document, and each update
// increments a count in that document.
//
// `checkers/tally.ts` checks the count, and `workload.ts` explains how workloads run.

import type { StoredEntry } from "@raftkv/client";
import { awaitAllAndThrowWorst } from "./checkers/failures.ts";
import { CounterBoundsChecker } from "./checkers/tally.ts";
import type { User } from "./user.ts";
import type { Workload } from "./workload.ts";

const KEY = "own/document";

/**
 * The workload that tests that concurrent calls of `kv.update` are neither lost nor applied twice.
 */
export const UPDATES_WORKLOAD: Workload = {
  rule: "exactlyOnce",
  users: 3,
  pauseMs: 1_500,
  create() {
    const tally = new CounterBoundsChecker("exactlyOnce");
    const verify = ({ kv }: User) => tally.read(async () => updateCountOf(await kv.get(KEY)));
    return {
      verify,
      async step(user) {
        const { kv, draw } = user;
        const text = draw.text(draw.size(131_072));
        const update = () => kv.update(KEY, (found) => [updateCountOf(found) + 1, text]);
        await awaitAllAndThrowWorst(Array.from({ length: draw.size(10) }, () => tally.add(update)));
        await verify(user);
      },
    };
  },
};

function updateCountOf(found: StoredEntry | null): number {
  return found === null ? 0 : (found.value as [number, string])[0];
}
