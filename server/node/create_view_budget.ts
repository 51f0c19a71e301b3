// Connects the budget of a store's views to the data directory and the replica of a node.

import { LogThrottle } from "@raftkv/core/reminder";
import { dataDirectoryNeedsOf, spareBytesBesideData } from "../backups/disk_space.ts";
import { type StoreMemoryLimits, ViewBudget } from "../flow/mod.ts";
import type { NodePart } from "./node_parts.ts";
import type { StoreServiceOptions } from "./store_service.ts";

/** Creates the budget, gives it to the state machine, and returns the part that runs it. */
export function createViewBudget(
  { host, config, machine, monitor, replica, push, onEvent }: StoreServiceOptions,
  limits: StoreMemoryLimits,
): NodePart {
  const path = config.hasScratchFile ? config.dataDirectory : null;
  const throttle = new LogThrottle();
  const dataNeeds = () =>
    dataDirectoryNeedsOf(config, { stateBytes: machine.sizeBytes, isFull: replica.isShortOfRoom });
  const { diskOperations } = monitor;
  const openUnnamed = (directory: string, readerCount: number) =>
    diskOperations.watchUnnamed(() => host.disk.openUnnamed(directory, readerCount));
  const budget = new ViewBudget({
    ...limits,
    host: { clock: host.clock, disk: { openUnnamed } },
    machine,
    directory: path === null ? null : {
      path,
      spareBytes: () =>
        diskOperations.track(
          "a measurement of the free space",
          () => spareBytesBesideData(path, { disk: host.disk, data: dataNeeds() }),
        ),
      isFull: () => replica.isShortOfRoom,
      reads: monitor.reads.scratch,
      isStalled: () => monitor.stalls.reads.scratch.isStalled,
    },
    onResumed: () => push({ kind: "tick" }),
    onFailure(reason) {
      if (throttle.isDue(host.clock.nowMs())) onEvent({ kind: "slow_read_ended", reason });
    },
  });
  monitor.disk.scratchBytes = () => budget.scratchBytes;
  return {
    onCycle: () => budget.enforce(),
    review: () => budget.review(),
    close: () => budget.close(),
  };
}
