// The fault class `wrong_clock`. It sets system clocks up to 12 hours ahead or behind, and corrects
// them 1 to 20 seconds later. Monotonic clocks, and therefore timeouts, are not affected.

import type { FaultClass } from "./fault.ts";

const HOUR_MS = 3_600_000;

/** Sets the system clock of the leader, of any node, or of all nodes. */
export const WRONG_CLOCK_FAULT: FaultClass = {
  name: "wrong_clock",
  what: "system clocks are up to 12 hours wrong until they are corrected",
  begin(phase) {
    const { world } = phase;
    phase.every(phase.between(2_000, 20_000), () => {
      const leaders = world.nodes.filter(({ isLeader }) => isLeader);
      const nodes = phase.oneOf([leaders, [phase.anyNode()], [...world.nodes]]);
      const aheadMs = phase.oneOf([1, 1, -1]) * Math.floor(phase.between(5_000, 12 * HOUR_MS));
      const set = (ms: number) => {
        for (const { id, clock } of nodes) {
          phase.note(`wrong_clock: ${id} is ${ms} ms ahead`);
          clock.setSystem(ms);
        }
      };
      set(aheadMs);
      phase.after(phase.between(1_000, 20_000), () => set(0));
    });
  },
};
