/**
 * A client that deletes data once the store is full. The quota must then lift by itself, or the run
 * fails for serving no write (I38).
 *
 * @module
 */

import type { CommandResult, KvStateMachine } from "@raftkv/core/kv";
import type { Cluster } from "../cluster/cluster.ts";
import type { ClientRequests } from "./client_requests.ts";
import { ACCOUNTS, EVERYTHING, under } from "./keyspace.ts";

const LOOK_MS = 3_000;

/** All keys but those that other checks rely on: accounts, locks and what they guard. */
const DISPENSABLE = [
  { start: EVERYTHING.start, end: ACCOUNTS.start },
  ...["cold/", "deno/", "hot/", "leased/", "range/"].map(under),
];

/** Looks at the leader's memory from time to time, until the requests settle. */
export function startJanitor(world: Cluster<CommandResult>, requests: ClientRequests): void {
  world.queue.after(LOOK_MS, () => {
    if (requests.isSettling) return;
    for (const { id, isLeader, machine, replica } of world.nodes) {
      if (!isLeader) continue;
      const { history: _, ...live } = (machine as KvStateMachine).memory;
      if (Object.values(live).reduce((a, b) => a + b) < 0.95 * replica!.quotaBytes) continue;
      const operations = DISPENSABLE.map((range) => ({ kind: "delete_range", ...range } as const));
      requests.begin({ client: "janitor", node: id, request: { kind: "commit", operations } });
    }
    startJanitor(world, requests);
  });
}
