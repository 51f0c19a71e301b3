// The backup targets of a run as the operator and the checks read them: at once, and without faults.

import { basename, dirname } from "node:path/posix";
import { type Host, loadNodeConfig } from "@raftkv/server";
import {
  BackupGoneError,
  type BackupTarget,
  listTarget,
  openTargets,
  type TargetListing,
} from "./catalog_imports.ts";
import { BACKUP_DIRECTORY } from "../checks/backups.ts";
import type { VirtualBucket } from "../world/bucket.ts";
import type { Drive } from "../world/drive.ts";
import type { Machine } from "./machine.ts";
import type { VirtualCluster } from "./virtual_cluster.ts";

/** The flag that gives a node the bucket. */
export const BUCKET_FLAGS = { "backup-url": "s3://simulated/backups" };

/** The secrets that a node with the bucket needs. */
export const BUCKET_ENV_VARIABLES = {
  RAFTKV_BACKUP_KEY: "the-backup-key-of-a-simulated-cluster",
  RAFTKV_BACKUP_ACCESS_KEY_ID: "simulated",
  RAFTKV_BACKUP_SECRET_ACCESS_KEY: "the-secret-of-a-simulated-bucket",
};

/** The files of the bucket, or of the directory of one machine. */
export interface SiteListing extends TargetListing {
  /** The machine that has the directory; null for the bucket. */
  readonly machine: Machine | null;
}

/** Lists the bucket and the directories of some machines, as far as the run has them. */
export async function listTargets(
  { plan, bucket }: VirtualCluster,
  machines: Iterable<Machine>,
): Promise<SiteListing[]> {
  const targets = [
    ...plan.hasBucket ? [{ machine: null, target: bucketTargetOf(bucket) }] : [],
    ...Array.from(
      plan.hasBackups ? machines : [],
      (machine) => ({ machine, target: directoryTargetOf(machine.drive) }),
    ),
  ];
  return await Array.fromAsync(
    targets,
    async ({ machine, target }) => ({ machine, ...await listTarget(target) }),
  );
}

/** Names a target in a message. */
export function nameOfTarget({ machine }: SiteListing): string {
  return machine === null ? "the bucket" : `the directory of ${machine.name}`;
}

function bucketTargetOf({ direct }: VirtualBucket): BackupTarget {
  const { backups } = loadNodeConfig({
    flags: BUCKET_FLAGS,
    env: BUCKET_ENV_VARIABLES,
    file: null,
  });
  const clock = { setTimer: () => ({ cancel() {} }) };
  const host = { clock, openBucket: () => direct } as unknown as Host;
  return openTargets(backups, { host, signal: new AbortController().signal })[0]!;
}

/** Returns a directory that can only be read. It hides the files that a power cut could take. */
function directoryTargetOf({ files }: Drive): BackupTarget {
  const namesIn = (path: string) =>
    new Set(files.fileNames(path)).difference(new Set(files.unsyncedNames(path)));
  const read = (path: string) =>
    files.fileNames(dirname(path)).includes(basename(path))
      ? files.readFile(dirname(path), basename(path))
      : null;
  const reader: Pick<BackupTarget, "location" | "isRemote" | "list" | "get" | "sizeBytesOf"> = {
    location: BACKUP_DIRECTORY,
    isRemote: false,
    list(folder) {
      const path = folder === "" ? BACKUP_DIRECTORY : `${BACKUP_DIRECTORY}/log`;
      return Promise.resolve(Array.from(namesIn(path), (name) => ({ name })));
    },
    async *get(path) {
      const bytes = read(path);
      if (bytes === null) throw new BackupGoneError(path);
      yield bytes;
    },
    sizeBytesOf: (path) => Promise.resolve(read(path)?.length ?? null),
  };
  return reader as BackupTarget;
}
