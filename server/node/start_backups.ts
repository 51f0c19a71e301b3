/**
 * Connects the schedule of backups to the store, the data directory and the monitor of a node.
 *
 * @module
 */

import type { KvStateMachine } from "@raftkv/core/kv";
import type { DataNeeds } from "../backups/room.ts";
import { ScheduledBackups } from "../backups/schedule.ts";
import { diskBoundBytesOf } from "../service/host_status.ts";
import type { KvService } from "../service/kv_service.ts";
import type { NodeServiceOptions } from "./node_service.ts";

/** The parts of a node that its backups need. */
export interface BackupSources
  extends Pick<NodeServiceOptions<unknown>, "host" | "config" | "monitor" | "onEvent"> {
  readonly machine: KvStateMachine;
}

/** Starts the schedule; null if the node writes no backups. */
export function startBackups(
  service: KvService,
  { host, config, machine, monitor, onEvent }: BackupSources,
): ScheduledBackups | null {
  if (config.backups === undefined) return null;
  const dataNeeds = (): DataNeeds | null =>
    config.dataDirectory === null ? null : {
      directory: config.dataDirectory,
      boundBytes: diskBoundBytesOf(config, machine.sizeBytes),
      isFull: service.isShortOfRoom,
    };
  const backups = new ScheduledBackups({
    ...config.backups,
    host,
    service,
    machine,
    dataNeeds,
    onEvent,
  });
  monitor.backups = () => backups.state;
  monitor.backupDirectory = () => backups.directory;
  backups.start();
  return backups;
}
