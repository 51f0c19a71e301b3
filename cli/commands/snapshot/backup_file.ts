// Loads and describes backups, which are files on this machine or in a bucket.

import { KvStateMachine } from "@raftkv/core/kv";
import type { LogPosition } from "@raftkv/core/raft";
import { variableOf } from "@raftkv/server";
import {
  type BackupTarget,
  openBucketTarget,
  openDirectoryTarget,
  parseScheduledBackupNames,
} from "@raftkv/server/backup-files";
import { BackupDamagedError, type BackupSummary } from "@raftkv/storage/backup";
import type { CliContext } from "../../context.ts";
import { CommandFailure, reasonOf, UsageError } from "../../failures.ts";
import { isBucketUrl } from "../../parse/bucket_urls.ts";
import { checkBackup, type Chunks, describeUndecodableParts } from "./check_backup.ts";
import { type OpaqueMachineState, storeOrCustomMachineRestorer } from "./saved_machine.ts";

/** A state that a store once had, in memory. */
export interface LoadedState<Machine = KvStateMachine | OpaqueMachineState> {
  readonly machine: Machine;
  /** Its last entry. */
  readonly last: LogPosition;
  /** Differs between any two states. */
  readonly fingerprint: string;
}

/** A backup in memory. */
export interface LoadedBackup<Machine = KvStateMachine | OpaqueMachineState>
  extends LoadedState<Machine> {
  readonly summary: BackupSummary;
}

/** Whether an argument names a directory or a bucket, and not one backup in it. */
export async function isTarget(path: string): Promise<boolean> {
  if (isBucketUrl(path)) return parseScheduledBackupNames(path.split("/"), "").length === 0;
  return path !== "-" && (await Deno.stat(path).catch(() => null))?.isDirectory === true;
}

/**
 * Returns the target at a path or an `s3://` URL.
 *
 * @throws {UsageError} if the URL or a variable of the bucket is missing or invalid
 */
export function openTarget(context: CliContext, location: string): BackupTarget {
  if (!isBucketUrl(location)) return openDirectoryTarget(location);
  try {
    return openBucketTarget(location, (name) => context.env(name));
  } catch (error) {
    throw new UsageError(withVariablesForFlags(reasonOf(error)));
  }
}

/** Rewords the advice for a node, whose flags the commands do not have. */
function withVariablesForFlags(message: string): string {
  return message.replace(
    /--(backup-[a-z-]+)/g,
    (_, name) => name === "backup-url" ? "TARGET" : variableOf(name),
  );
}

/**
 * Loads a backup as a node would. It reads once, so `path` may be a pipe, or `-` for standard input.
 *
 * @throws {BackupDamagedError} if it is incomplete, changed, or not a backup
 * @throws {CommandFailure} if a newer release wrote it
 */
export async function loadBackup(context: CliContext, path: string): Promise<LoadedBackup> {
  const chunks = path === "-" ? context.stdin : readFile(context, path);
  return await loadBackupFrom(chunks, nameOf(path));
}

/** Loads a backup from its bytes. `name` identifies the backup in errors. */
export async function loadBackupFrom(
  chunks: AsyncIterable<Uint8Array>,
  name: string,
): Promise<LoadedBackup> {
  const store = new KvStateMachine();
  let machine: LoadedBackup["machine"] = store;
  const sink = storeOrCustomMachineRestorer(store.restorer(), (saved) => machine = saved);
  const backup = await checkBackup(chunks, { name, sink });
  if (backup.kind === "decoded") {
    const { summary } = backup;
    return { summary, machine, last: summary.header.point.last, fingerprint: summary.digest };
  }
  throw new CommandFailure(
    `Cannot read backup "${name}": Its checksum is right, but only a newer release reads ` +
      describeUndecodableParts(backup),
    { code: "newer_release" },
  );
}

/**
 * Loads a backup of the key-value store.
 *
 * @throws as {@linkcode loadBackup}
 * @throws {UsageError} if it holds a program's own state machine
 */
export async function loadKvMachineBackup(
  context: CliContext,
  path: string,
): Promise<LoadedBackup<KvStateMachine>> {
  const { machine, ...backup } = await loadBackup(context, path);
  if (machine instanceof KvStateMachine) return { ...backup, machine };
  throw new UsageError(`Cannot read keys from "${path}": It holds the state machine of a program`);
}

/**
 * Checks that a file is a complete and intact backup, without loading its state into memory.
 *
 * @throws {BackupDamagedError} if it is not
 */
export async function checkBackupFile(context: CliContext, path: string): Promise<void> {
  const sink = { push: () => {}, finish: () => {} };
  await checkBackup(readFile(context, path), { name: path, sink });
}

function nameOf(path: string): string {
  return path === "-" ? "standard input" : path;
}

async function* readFile(context: CliContext, path: string): Chunks {
  const bucket = isBucketUrl(path) && openTarget(context, path.slice(0, path.lastIndexOf("/")));
  try {
    yield* bucket ? bucket.get(path) : (await Deno.open(path)).readable;
  } catch (error) {
    if (error instanceof BackupDamagedError) throw error;
    throw fileOperationFailure(error, `Cannot open "${path}"`);
  }
}

/**
 * Returns the error for a failed file operation. `action` begins the message, as in
 * `Cannot open "x"`.
 */
export function fileOperationFailure(error: unknown, action: string): CommandFailure {
  const reason = error instanceof Deno.errors.NotFound
    ? "There is no such file or directory"
    : withVariablesForFlags(reasonOf(error));
  return new CommandFailure(`${action}: ${reason}`, { code: "file_not_usable" });
}

/** The warning that is printed for a backup that was saved with `--stale`. */
export const STALE_BACKUP_WARNING =
  "possibly stale: saved without a majority, it may lack acknowledged writes";

/** Returns the description of a backup as JSON. */
export function jsonOfBackup({ header, sizeBytes, digest, sha256 }: BackupSummary): object {
  const { identity: { clusterId, nodeId }, takenAtMs, revision, point } = header;
  const { last, configuration } = point;
  const stale = header.isStale === true;
  return {
    clusterId,
    nodeId,
    takenAtMs,
    revision,
    stale,
    last,
    configuration,
    sizeBytes,
    digest,
    sha256,
  };
}

/** Returns the description of a backup as lines. */
export function describeBackup(
  path: string,
  { header, sizeBytes, sha256 }: BackupSummary,
): readonly string[] {
  const { identity: { clusterId, nodeId }, takenAtMs, revision, point } = header;
  const { last, configuration } = point;
  return [
    `${nameOf(path)}: sound, ${sizeBytes} bytes of state`,
    `of cluster ${clusterId}`,
    `written by ${nodeId} at ${new Date(takenAtMs).toISOString()}`,
    `revision ${revision}, entry ${last.index} of term ${last.term}`,
    ...header.isStale ? [STALE_BACKUP_WARNING] : [],
    ...configuration.members.map(({ id, url }) => `member ${id} ${url}`),
    `SHA-256 ${sha256}`,
  ];
}
