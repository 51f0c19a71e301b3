// The table of the workloads that run against whole nodes, in the simulator and in the endurance
// tests. `workload.ts` explains what a workload is. For a new feature, add a file with its workload
// and a row here.

import type { Workload } from "./workload.ts";
import { ACCESS_CONTROL_WORKLOAD } from "./access.ts";
import { COUNTERS_WORKLOAD } from "./counters.ts";
import { DENO_KV_WORKLOAD } from "./deno_kv.ts";
import { EXPIRY_WORKLOAD } from "./expiry.ts";
import { KEY_ORDER_WORKLOAD } from "./key_order.ts";
import { LEASES_WORKLOAD } from "./leases.ts";
import { LOCKS_WORKLOAD, LOST_LOCKS_WORKLOAD } from "./locks.ts";
import { UNIQUE_NUMBERS_WORKLOAD } from "./numbers.ts";
import { PLAIN_HTTP_WORKLOAD } from "./plain_http.ts";
import { PREFIX_WATCHES_WORKLOAD } from "./prefix_watches.ts";
import { queueWorkload } from "./queues.ts";
import { LARGE_VALUES_WORKLOAD, SMALL_VALUES_WORKLOAD } from "./registers.ts";
import { REPEATING_JOBS_WORKLOAD } from "./repeating_jobs.ts";
import { ROLLBACKS_WORKLOAD } from "./rollbacks.ts";
import { SCANS_WORKLOAD } from "./scans.ts";
import { SCHEDULES_WORKLOAD } from "./schedules.ts";
import { TRANSACTIONS_WORKLOAD } from "./transactions.ts";
import { UPDATES_WORKLOAD } from "./updates.ts";
import { WATCHES_WORKLOAD } from "./watches.ts";

/** The workloads that the simulator and the endurance tests share, by name. */
export const WORKLOADS: Readonly<Record<string, Workload>> = {
  "numbers": UNIQUE_NUMBERS_WORKLOAD,
  "small-values": SMALL_VALUES_WORKLOAD,
  "large-values": LARGE_VALUES_WORKLOAD,
  "updates": UPDATES_WORKLOAD,
  "counters": COUNTERS_WORKLOAD,
  "transactions": TRANSACTIONS_WORKLOAD,
  "plain-http": PLAIN_HTTP_WORKLOAD,
  "scans": SCANS_WORKLOAD,
  "watches": WATCHES_WORKLOAD,
  "leases": LEASES_WORKLOAD,
  "expiry": EXPIRY_WORKLOAD,
  "locks": LOCKS_WORKLOAD,
  "lost-locks": LOST_LOCKS_WORKLOAD,
  "deno-kv": DENO_KV_WORKLOAD,
  "queues": queueWorkload(undefined),
  "access": ACCESS_CONTROL_WORKLOAD,
  "rollbacks": ROLLBACKS_WORKLOAD,
  "named-queues": queueWorkload("jobs"),
  "schedules": SCHEDULES_WORKLOAD,
  "prefix-watches": PREFIX_WATCHES_WORKLOAD,
  "repeating-jobs": REPEATING_JOBS_WORKLOAD,
  "key-order": KEY_ORDER_WORKLOAD,
};
