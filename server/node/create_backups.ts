// Connects the backups to the state, the log and the data directory of a node.

import { ownDateUnlessOutvotedMs } from "../auth/majority_date.ts";
import { dataDirectoryNeedsOf } from "../backups/disk_space.ts";
import { NodeBackups } from "../backups/node_backups.ts";
import type { Services, ServingNode } from "../service/services.ts";
import type { NodeServiceOptions } from "./replicated_machine.ts";

/** Creates the schedules of the node's targets; null if it has none. */
export function createScheduledBackups<Result>(
  { service, admin }: Omit<Services<ServingNode>, "reports">,
  { host, config, clusterId, replicated, replica, store, onEvent }: NodeServiceOptions<Result>,
): NodeBackups | null {
  if (config.backups === undefined) return null;
  const { machine } = replicated;
  const dateMs = () => ownDateUnlessOutvotedMs(replica, host.clock);
  return new NodeBackups({
    ...config.backups,
    names: config.names,
    host,
    clusterId,
    service,
    admin,
    replica,
    store,
    machine: {
      get revision() {
        return machine.revision;
      },
      get storeId() {
        return machine.storeId;
      },
      get stateHash() {
        return machine.stateHash ?? "";
      },
      verifier: replicated.backupVerifier,
    },
    captureOwn() {
      const captured = replica.capture(replicated.backupSlices);
      return captured && { ...captured, revision: machine.revision, storeId: machine.storeId };
    },
    dateMs,
    isQuiet: replicated.isQuiet,
    mayChange: replicated.mayChange,
    skewMs: () => dateMs() - replicated.now(host.clock).wallMs,
    contents: replica.contents,
    // A backup is no larger than the store is in memory.
    sizeBytesMax: () => service.memory?.usedBytes ?? service.stateBytes,
    dataNeeds: () =>
      dataDirectoryNeedsOf(config, {
        stateBytes: service.stateBytes,
        isFull: replica.isShortOfRoom,
      }),
    onEvent,
  });
}
