// The table of the workloads that run against whole nodes, in the simulator and in the endurance
// tests. `workload.ts` explains what a workload is. For a new feature, add a file with its workload
// and a row here.

import type { Workload } from "./workload.ts";
import { ACCESS } from "./access.ts";
import { COUNTERS } from "./counters.ts";
import { DENO_KV } from "./deno_kv.ts";
import { EXPIRY } from "./expiry.ts";
import { LEASES } from "./leases.ts";
import { LOCKS, LOST_LOCKS } from "./locks.ts";
import { NUMBERS } from "./numbers.ts";
import { PLAIN_HTTP } from "./plain_http.ts";
import { QUEUES } from "./queues.ts";
import { LARGE_VALUES, SMALL_VALUES } from "./registers.ts";
import { ROLLBACKS } from "./rollbacks.ts";
import { SCANS } from "./scans.ts";
import { TRANSACTIONS } from "./transactions.ts";
import { UPDATES } from "./updates.ts";
import { WATCHES } from "./watches.ts";

/** All workloads, by the names that the flag `--only` takes. */
export const WORKLOADS: Readonly<Record<string, Workload>> = {
  "numbers": NUMBERS,
  "small-values": SMALL_VALUES,
  "large-values": LARGE_VALUES,
  "updates": UPDATES,
  "counters": COUNTERS,
  "transactions": TRANSACTIONS,
  "plain-http": PLAIN_HTTP,
  "scans": SCANS,
  "watches": WATCHES,
  "leases": LEASES,
  "expiry": EXPIRY,
  "locks": LOCKS,
  "lost-locks": LOST_LOCKS,
  "deno-kv": DENO_KV,
  "queues": QUEUES,
  "access": ACCESS,
  "rollbacks": ROLLBACKS,
};
