// The table of workloads. A new feature adds a file and a row.

import type { Workload } from "../workload.ts";
import { ACCESS } from "./access.ts";
import { COMMAND_LINE } from "./command_line.ts";
import { COUNTERS } from "./counters.ts";
import { BUILT_IN_DENO_KV, OWN_DENO_KV } from "./deno_kv.ts";
import { ETCD } from "./etcd.ts";
import { EXPIRY } from "./expiry.ts";
import { LEASES } from "./leases.ts";
import { LOCKS } from "./locks.ts";
import { PLAIN_HTTP } from "./plain_http.ts";
import { QUEUES } from "./queues.ts";
import { LARGE_VALUES, SMALL_VALUES } from "./registers.ts";
import { ROLLBACKS } from "./rollbacks.ts";
import { SCANS } from "./scans.ts";
import { TRANSACTIONS } from "./transactions.ts";
import { UPDATES } from "./updates.ts";
import { UPKEEP } from "./upkeep.ts";
import { WATCHES } from "./watches.ts";

/** The workloads by name. All run at once in every round. */
export const WORKLOADS: Readonly<Record<string, Workload>> = {
  "small values": SMALL_VALUES,
  "large values": LARGE_VALUES,
  "updates": UPDATES,
  "counters": COUNTERS,
  "transactions": TRANSACTIONS,
  "plain HTTP": PLAIN_HTTP,
  "scans": SCANS,
  "watches": WATCHES,
  "leases": LEASES,
  "expiry": EXPIRY,
  "locks": LOCKS,
  "Deno.openKv": BUILT_IN_DENO_KV,
  "@raftkv/denokv": OWN_DENO_KV,
  "queues": QUEUES,
  "etcd": ETCD,
  "access": ACCESS,
  "command line": COMMAND_LINE,
  "rollbacks": ROLLBACKS,
  "upkeep": UPKEEP,
};
