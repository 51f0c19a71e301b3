// All classes of faults. Each run draws some of them (swarm testing: a run in which everything
// fails hides what a single fault would show).

import { CLUSTER_FAULTS } from "./cluster_faults.ts";
import { DEPOSE_LEADER } from "./depose_leader.ts";
import type { FaultClass } from "./fault.ts";
import { RUN_TWICE, SET_BACK } from "./directory_faults.ts";
import { DISK_FAULTS, FAILED_SYNC } from "./disk_faults.ts";
import { NETWORK_FAULTS } from "./network_faults.ts";
import { NODE_FAULTS } from "./node_faults.ts";
import { IMPOSTOR_FAULTS } from "./impostor_faults.ts";
import { UPGRADE } from "./upgrade.ts";
import { WRONG_CLOCK } from "./wrong_clock.ts";

/** Classes that a seed draws by themselves, so that they leave the rest of its plan as it is. */
export const DRAWN_APART: ReadonlySet<FaultClass> = new Set([
  FAILED_SYNC,
  SET_BACK,
  RUN_TWICE,
  WRONG_CLOCK,
  UPGRADE,
]);

/** Every class of faults there is. */
export const FAULT_CLASSES: readonly FaultClass[] = [
  ...NETWORK_FAULTS,
  ...NODE_FAULTS,
  ...DISK_FAULTS,
  ...CLUSTER_FAULTS,
  ...IMPOSTOR_FAULTS,
  DEPOSE_LEADER,
  ...DRAWN_APART,
];
