// Connects the schedule of backups to the state, the data directory and the monitor of a node.

import type { StateMachine, StateRestorer } from "@raftkv/core/replica";
import { type BackedUpMachine, TRUSTING } from "../backups/directory.ts";
import type { DataNeeds } from "../backups/room.ts";
import { ScheduledBackups, type ScheduledBackupsOptions } from "../backups/schedule.ts";
import { diskBoundBytesOf } from "../service/reports/host_status.ts";
import type { ClusterService } from "../service/kv_service.ts";
import type { NodeConfig } from "../config/config.ts";
import type { NodeEvent } from "../monitor/node_events.ts";

type BackedUpService =
  & ScheduledBackupsOptions["service"]
  & Pick<
    ClusterService,
    "contents" | "host" | "isShortOfRoom" | "memory" | "monitor" | "stateBytes" | "storeId"
  >
  & { backupVerifier(): StateRestorer | undefined };

/** The parts of a node that its backups need, besides its service. */
export interface BackupSources {
  readonly config: NodeConfig;
  readonly machine: Pick<StateMachine<unknown>, "revision">;
  readonly onEvent: (event: NodeEvent) => void;
}

/** Starts the schedule; null if the node writes no backups. */
export function startBackups(
  service: BackedUpService,
  { config, machine, onEvent }: BackupSources,
): ScheduledBackups | null {
  if (config.backups === undefined) return null;
  const { host, monitor } = service;
  const dataNeeds = (): DataNeeds | null =>
    config.dataDirectory === null ? null : {
      directory: config.dataDirectory,
      boundBytes: diskBoundBytesOf(config, service.stateBytes),
      isFull: service.isShortOfRoom,
    };
  const backedUp: BackedUpMachine = {
    get revision() {
      return machine.revision;
    },
    get storeId() {
      return service.storeId;
    },
    verifier: () => service.backupVerifier() ?? TRUSTING,
  };
  const backups = new ScheduledBackups({
    ...config.backups,
    host,
    service,
    machine: backedUp,
    contents: service.contents,
    // A backup is no larger than the store is in memory.
    sizeBytesMax: () => service.memory?.usedBytes ?? service.stateBytes,
    dataNeeds,
    onEvent,
  });
  monitor.backups = () => backups.state;
  monitor.backupDirectory = () => backups.directory;
  backups.start();
  return backups;
}
