// Connects the schedule of backups to the state and the data directory of a node.

import type { BackedUpStateMachine } from "../backups/directory.ts";
import { dataDirectoryNeedsOf } from "../backups/disk_space.ts";
import { ScheduledBackups } from "../backups/schedule.ts";
import type { Services, ServingNode } from "../service/services.ts";
import type { NodeServiceOptions } from "./replicated_machine.ts";

/** Creates the schedule; null if the node writes no backups. */
export function createScheduledBackups<Result>(
  { service, admin }: Omit<Services<ServingNode>, "reports">,
  { host, config, replicated, replica, onEvent }: NodeServiceOptions<Result>,
): ScheduledBackups | null {
  if (config.backups === undefined) return null;
  const dataNeeds = () =>
    dataDirectoryNeedsOf(config, { stateBytes: service.stateBytes, isFull: replica.isShortOfRoom });
  const backedUp: BackedUpStateMachine = {
    get revision() {
      return replicated.machine.revision;
    },
    get storeId() {
      return service.storeId;
    },
    verifier: replicated.backupVerifier,
  };
  return new ScheduledBackups({
    ...config.backups,
    host,
    service,
    admin,
    machine: backedUp,
    contents: replica.contents,
    // A backup is no larger than the store is in memory.
    sizeBytesMax: () => service.memory?.usedBytes ?? service.stateBytes,
    dataNeeds,
    onEvent,
  });
}
