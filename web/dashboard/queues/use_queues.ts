// The queues as the node that serves the page has them.

import { listQueues, type QueueState, type QueueStore } from "@raftkv/denokv/queues/internal";
import type { TypeOf } from "@raftkv/core/api";
import { read, send } from "../api/store.ts";
import { useSession } from "../session.ts";
import { type Query, useQuery } from "../ui/use_query.ts";

/** The wait of a ready message from which the page points it out. */
const LONG_WAIT_MS = 300_000;

/** The store of the page. */
export const QUEUE_STORE: QueueStore = {
  folder: (fields) => read("folder", fields),
  listPage: ({ reverse, ...fields }) =>
    read("range", { ...fields, order: reverse ? "desc" : "asc" }) as Promise<TypeOf<"Page">>,
  count: async (range) =>
    (await read("range", { ...range, countOnly: true }) as TypeOf<"Count">).count,
  async commitEach(txns) {
    const { responses } = await send("txn", { success: txns.map((txn) => ({ txn })) });
    return responses.map(({ txn }) => txn!.succeeded);
  },
};

/** The queues at one time. */
export interface Queues {
  readonly states: readonly QueueState[];
  /** The time of the page's monotonic clock before which they are not read again. */
  readonly restUntilMs: number;
}

/** Follows the queues that the token may read. Many databases take many requests, and longer pauses. */
export function useQueues(): Query<Queues> {
  const { node: { permissions, revision, timeMs }, tick } = useSession();
  const load = async (previous?: Queues): Promise<Queues> => {
    const restMs = (previous?.restUntilMs ?? 0) - performance.now();
    await new Promise((resolve) => setTimeout(resolve, restMs));
    const startMs = performance.now();
    const states = await listQueues(QUEUE_STORE, { readable: permissions.read, dateMs: timeMs });
    return { states, restUntilMs: startMs + 5 * (performance.now() - startMs) };
  };
  // A delayed message becomes due without a write.
  return useQuery(load, { version: `${revision} ${Math.floor(tick / 5)}` });
}

/** Whether a message has waited for so long that listeners are missing or too slow. */
export function isStuck({ readySinceMs }: QueueState, dateMs: number): boolean {
  return readySinceMs !== null && dateMs - readySinceMs >= LONG_WAIT_MS;
}
