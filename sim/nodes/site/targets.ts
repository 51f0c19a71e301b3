// The backup targets of a run as the operator and the checks read them: at once, and without faults.

import { concatBytes } from "@raftkv/core/bytes";
import type { ReplicaLoopParts } from "@raftkv/server";
import { type BackupTarget, listTarget, type TargetListing } from "@raftkv/server/backup-files";
import { BACKUP_DIRECTORY } from "../checks/backups.ts";
import type { Plan } from "../plan.ts";
import { BUCKET_URL, type VirtualBucket } from "../world/bucket.ts";
import type { Drive } from "../world/drive.ts";
import type { World } from "../world/world.ts";
import type { Application } from "./application.ts";
import type { AppliedStates } from "./applied_states.ts";
import type { Machine } from "./machine.ts";
import type { Store } from "./store.ts";

/** The parts of a `VirtualCluster` that the checks of targets and restores use. */
export interface CheckedSite {
  readonly world: World;
  readonly plan: Plan;
  readonly bucket: VirtualBucket;
  readonly application: Application;
  readonly states: AppliedStates;
  readonly machines: ReadonlySet<Machine>;
  readonly members: ReadonlySet<Machine>;
  readonly begun: ReadonlySet<string>;
  readonly wrongClocks: ReadonlySet<Machine>;
  readonly mayContentsDiffer: boolean;
  readonly startListeners: ((machine: Machine, parts: ReplicaLoopParts) => void)[];
  store: Store;
}

/** The files of the bucket, or of the directory of one machine. */
export interface SiteListing extends TargetListing {
  /** The machine that has the directory; null for the bucket. */
  readonly machine: Machine | null;
}

/** Lists the bucket and the directories of some machines, as far as the run has them. */
export async function listTargets(
  { plan, bucket }: CheckedSite,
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

/** The name of an object: that of its file, the upload, the key, its number, and a mark on the last. */
const OBJECT_NAME_PATTERN = /^(.+)\.(\w{16}\.\w{8})\.(\d+)\.end$/;

function bucketTargetOf(bucket: VirtualBucket): BackupTarget {
  const files = new Map<string, () => Uint8Array>();
  for (const object of bucket.names) {
    const [, name, upload, last] = OBJECT_NAME_PATTERN.exec(object) ?? [];
    if (name === undefined || files.has(name)) continue;
    const parts = Array.from({ length: Number(last) }, (_, at) => `${name}.${upload}.${at}`);
    const contents = [...parts, object].map((part) => bucket.read(part) ?? new Uint8Array());
    files.set(name, () => concatBytes(contents));
  }
  return readOnlyTargetOf(BUCKET_URL, files);
}

/** It leaves out the files that a power cut could take. */
function directoryTargetOf({ files }: Drive): BackupTarget {
  const synced = new Map<string, () => Uint8Array>();
  for (const folder of ["", "log/"]) {
    const path = `${BACKUP_DIRECTORY}/${folder}`.slice(0, -1);
    const unsynced = new Set(files.unsyncedNames(path));
    for (const name of files.fileNames(path).filter((each) => !unsynced.has(each))) {
      synced.set(folder + name, () => files.readFile(path, name));
    }
  }
  return readOnlyTargetOf(BACKUP_DIRECTORY, synced);
}

/** @param files The functions that read the files, by their paths below `location`. */
function readOnlyTargetOf(
  location: string,
  files: ReadonlyMap<string, () => Uint8Array>,
): BackupTarget {
  const read = (path: string) => files.get(path.slice(location.length + 1))!();
  const refuse = () => Promise.reject(new Error("Cannot change a target: A check only reads it"));
  return {
    location,
    isRemote: location === BUCKET_URL,
    keyId: "",
    list(folder) {
      const paths = [...files.keys()].filter((path) => path.startsWith("log/") === (folder !== ""));
      return Promise.resolve(paths.map((path) => ({ name: path.slice(folder.length) })));
    },
    async *get(path) {
      yield read(path);
    },
    sizeBytesOf: (path) => Promise.resolve(read(path).length),
    put: refuse,
    remove: refuse,
    prepare: refuse,
    sync: refuse,
  };
}
