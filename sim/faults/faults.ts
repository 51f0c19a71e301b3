// The list of all fault classes, from which `planOf` draws a random subset for each run. This is
// swarm testing: if every run enabled every class, some faults would hide the bugs that others
// expose.

import { OPERATOR_ACTION_FAULTS } from "./cluster_faults.ts";
import { DEPOSE_LEADER_FAULT } from "./depose_leader.ts";
import type { FaultClass } from "./fault.ts";
import { DIRECTORY_ROLLBACK_FAULT, DUPLICATE_PROCESS_FAULT } from "./directory_faults.ts";
import { BAD_READ_FAULT, DISK_FAULTS, FAILED_SYNC_FAULT } from "./disk_faults.ts";
import { NETWORK_FAULTS } from "./network_faults.ts";
import { NODE_FAULTS } from "./node_faults.ts";
import { IMPOSTOR_FAULTS } from "./impostor_faults.ts";
import { WRONG_CLOCK_FAULT } from "./wrong_clock.ts";

/**
 * The fault classes that `planOf` chooses separately from the others, each with a fixed probability
 * (`FAILED_SYNC_FAULT` only in runs on the production store). These choices do not affect a seed's
 * cluster, timing or other faults.
 */
export const SEPARATELY_CHOSEN_FAULTS: ReadonlySet<FaultClass> = new Set([
  FAILED_SYNC_FAULT,
  DIRECTORY_ROLLBACK_FAULT,
  DUPLICATE_PROCESS_FAULT,
  WRONG_CLOCK_FAULT,
  BAD_READ_FAULT,
]);

/** All fault classes. */
export const FAULT_CLASSES: readonly FaultClass[] = [
  ...NETWORK_FAULTS,
  ...NODE_FAULTS,
  ...DISK_FAULTS,
  ...OPERATOR_ACTION_FAULTS,
  ...IMPOSTOR_FAULTS,
  DEPOSE_LEADER_FAULT,
  ...SEPARATELY_CHOSEN_FAULTS,
];
