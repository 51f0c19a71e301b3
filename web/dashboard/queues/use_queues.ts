// The queues as the node that serves the page has them.

import { listQueues, type QueueState } from "@raftkv/core/queues";
import type { QueueStore } from "@raftkv/denokv/queues";
import type { TypeOf } from "@raftkv/core/api";
import { readStale, send } from "../api/store.ts";
import { useSession } from "../session.ts";
import { type Query, useQuery } from "../ui/use_query.ts";

/** A queue counts as stuck once a ready message has waited this long. */
const STUCK_AFTER_WAIT_MS = 300_000;

/** Adapts the dashboard's API requests to the interface that the queue functions need. */
export const QUEUE_ADAPTER: QueueStore = {
  folder: (fields) => readStale("folder", fields),
  listPage: ({ reverse, ...fields }) =>
    readStale("range", { ...fields, order: reverse ? "desc" : "asc" }) as Promise<TypeOf<"Page">>,
  async valueAt(key) {
    const { items } = await QUEUE_ADAPTER.listPage({ start: key, end: `${key}\0`, limit: 1 });
    return items[0]?.value;
  },
  count: async (range) =>
    (await readStale("range", { ...range, countOnly: true }) as TypeOf<"Count">).count,
  async commitEach(txns) {
    const { responses } = await send("txn", { success: txns.map((txn) => ({ txn })) });
    return responses.map(({ txn }) => txn!.succeeded);
  },
};

/** The result of one poll of all readable queues. */
interface QueuesPollResult {
  readonly states: readonly QueueState[];
  /** The earliest time for the next poll, as a value of `performance.now()`. */
  readonly nextPollMs: number;
}

/**
 * Polls the queues that the user may read. Many databases take many requests, so the pause after a
 * poll is four times as long as that poll took.
 */
export function useQueues(): Query<QueuesPollResult> {
  const { node: { permissions, revision, timeMs }, tick } = useSession();
  const load = async (previous?: QueuesPollResult): Promise<QueuesPollResult> => {
    const restMs = (previous?.nextPollMs ?? 0) - performance.now();
    await new Promise((resolve) => setTimeout(resolve, restMs));
    const startMs = performance.now();
    const { queues: states } = await listQueues(QUEUE_ADAPTER, {
      readable: permissions.read,
      dateMs: timeMs,
    });
    return { states, nextPollMs: startMs + 5 * (performance.now() - startMs) };
  };
  // A delayed message becomes due without a write.
  return useQuery(load, { version: `${revision} ${Math.floor(tick / 5)}` });
}

/** Whether a message has waited for so long that listeners are missing or too slow. */
export function isStuck({ readySinceMs, isPaused }: QueueState, dateMs: number): boolean {
  return !isPaused && readySinceMs !== null && dateMs - readySinceMs >= STUCK_AFTER_WAIT_MS;
}
