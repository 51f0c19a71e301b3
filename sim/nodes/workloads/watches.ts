// The workload that tests watches (I27). Each step watches a prefix and a range that other
// workloads write to, and opens up to 100 watches that get few events. The step then makes one last
// write that matches all its watches. Each watch must deliver every event up to that write.
//
// `checkers/watch_checker.ts` checks the events, and `workload.ts` explains how workloads run.

import type { WatchEvent, WatchOptions } from "@raftkv/client";
import { toWatchMessage } from "../clients/native_client.ts";
import { awaitAllAndThrowWorst } from "./checkers/failures.ts";
import { WatchChecker } from "./checkers/watch_checker.ts";
import type { Workload } from "./workload.ts";

type Selection = readonly [WatchOptions, (key: string) => boolean];

const OFTEN_WRITTEN_PREFIXES = [
  "data/numbers/",
  "data/small/",
  "data/large/",
  "data/folders/16-",
  "data/expiring/",
];
const QUIET_WATCHES_MAX = 100;

/** The workload that tests that watches deliver every event, once and in order. */
export const WATCHES_WORKLOAD: Workload = {
  rule: "watch",
  users: 6,
  pauseMs: 500,
  create: ({ ledger }) => ({
    async step(user) {
      const { kv, draw } = user;
      const folder = draw.pick(OFTEN_WRITTEN_PREFIXES);
      const [key, value] = [`${folder}last-${draw.between(0, 9)}`, draw.word()];
      const [start, end] = [`${folder}5`, `${folder}m`];
      const quiet: Selection[] = [
        [{ key }, (each) => each === key],
        [{ prefix: key }, (each) => each.startsWith(key)],
      ];
      const selections: Selection[] = [
        [{ prefix: folder }, (each) => each.startsWith(folder)],
        [{ start, end, prevKv: true }, (each) => start <= each && each < end],
        ...Array.from({ length: draw.size(QUIET_WATCHES_MAX) }, () => draw.pick(quiet)),
      ];
      const after = await user.revision();
      const failed = new AbortController();
      const watches = selections.map(([selection, matches]) =>
        checkEventsUntilLastWrite(
          kv.watch({ ...selection, revision: after + 1, signal: failed.signal }),
          {
            checker: new WatchChecker(ledger, { matches, after }),
            lastValue: value,
          },
        )
      );
      const lastWrite = user.sleep(draw.between(0, 5_000))
        .then(() => ledger.write([{ key, value }], async () => (await kv.put(key, value)).revision))
        .catch((error) => failed.abort(error));
      await awaitAllAndThrowWorst([...watches, lastWrite]);
      failed.signal.throwIfAborted();
    },
  }),
};

async function checkEventsUntilLastWrite(
  events: AsyncIterable<WatchEvent>,
  { checker, lastValue }: { readonly checker: WatchChecker; readonly lastValue: string },
): Promise<void> {
  for await (const event of events) {
    // The revisions that the watch needed next were compacted, so it cannot be checked further.
    if (event.type === "reset") return;
    checker.onMessage(toWatchMessage(event));
    if (event.type === "put" && event.entry.value === lastValue) return;
  }
  throw new Error("A watch ended by itself");
}
