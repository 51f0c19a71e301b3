// Counts the writes of a store for the samples and metrics of its node.

import type { NodePart } from "./node_parts.ts";
import type { StoreServiceOptions } from "./store_service.ts";

/**
 * Returns the part that adds the store's writes to `monitor.writes`, once the node has caught up
 * after its start. Until then it applies old writes: those of its own log, or of the leader's if it
 * is a new member.
 */
export function createWriteCounter({ machine, replica, monitor }: StoreServiceOptions): NodePart {
  // After a crash, `hasState` may turn true before the end of the log that the node has recovered.
  let replayEnd: number = replica.status().lastIndex;
  let hasCaughtUp = false;
  let oldWrites = 0;
  return {
    onCycle() {
      if (hasCaughtUp) {
        monitor.writes = machine.writeCount - oldWrites;
        return;
      }
      const { appliedIndex, lastIndex } = replica.status();
      // A leader may cut off the end of that log.
      replayEnd = Math.min(replayEnd, lastIndex);
      hasCaughtUp = replica.hasState && appliedIndex >= replayEnd;
      oldWrites = machine.writeCount;
    },
  };
}
