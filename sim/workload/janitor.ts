// Frees memory in the runs of `kv_workload.ts` whose quota is so small that the clients fill it.

import type { CommandResult, KeyRange, KvStateMachine } from "@raftkv/core/kv";
import type { Cluster } from "../cluster/cluster.ts";
import type { ClientRequestDispatcher } from "./client_requests.ts";
import { ACCOUNTS_RANGE, ALL_KEYS_RANGE, under } from "./keyspace.ts";

const JANITOR_INTERVAL_MS = 3_000;

/**
 * The key ranges that are deleted to free memory when the store is nearly full. One value can
 * exceed the quota, so they must include every key that can keep a large value. They exclude the
 * keys that other checks rely on: accounts and counters, which are small, and locks, which expire.
 */
export const DELETABLE_RANGES: readonly KeyRange[] = [
  { start: ALL_KEYS_RANGE.start, end: ACCOUNTS_RANGE.start },
  ...["cold/", "deno/", "etcd/", "guarded/", "hot/", "leased/", "range/"].map(under),
];

/**
 * Starts a client that deletes data whenever the leader's store is nearly at its quota. It stops
 * once `requests.settle` was called. The store must accept writes again by itself after such a
 * deletion, or the run fails for serving no write (I38).
 */
export function startJanitor(
  world: Cluster<CommandResult>,
  requests: ClientRequestDispatcher,
): void {
  world.queue.after(JANITOR_INTERVAL_MS, () => {
    if (requests.isSettling) return;
    for (const { id, isLeader, machine, replica } of world.nodes) {
      if (!isLeader) continue;
      const { history: _, ...live } = (machine as KvStateMachine).memory;
      if (Object.values(live).reduce((a, b) => a + b) < 0.95 * replica!.quotaBytes) continue;
      const operations = DELETABLE_RANGES.map((
        range,
      ) => ({ kind: "delete_range", ...range } as const));
      requests.begin({ client: "janitor", node: id, request: { kind: "commit", operations } });
    }
    startJanitor(world, requests);
  });
}
