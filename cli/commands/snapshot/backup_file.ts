// Loads and describes backups.

import { KvStateMachine } from "@raftkv/core/kv";
import type { BackupSummary } from "@raftkv/storage/backup";
import type { CliContext } from "../../context.ts";
import { CommandFailure, reasonOf, UsageError } from "../../failures.ts";
import { checkBackup, describeUndecodableParts } from "./check_backup.ts";
import { type OpaqueMachineState, storeOrCustomMachineRestorer } from "./saved_machine.ts";

/** A backup in memory. */
export interface LoadedBackup<Machine = KvStateMachine | OpaqueMachineState> {
  readonly summary: BackupSummary;
  readonly machine: Machine;
}

/**
 * Loads a backup as a node would. It reads once, so `path` may be a pipe, or `-` for standard input.
 *
 * @throws {BackupDamagedError} if it is incomplete, changed, or not a backup
 * @throws {CommandFailure} if a newer release wrote it
 */
export async function loadBackup(context: CliContext, path: string): Promise<LoadedBackup> {
  const chunks = path === "-" ? context.stdin : await openFileStream(path);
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
  if (backup.kind === "decoded") return { summary: backup.summary, machine };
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
  const { summary, machine } = await loadBackup(context, path);
  if (machine instanceof KvStateMachine) return { summary, machine };
  throw new UsageError(`Cannot read keys from "${path}": It holds the state machine of a program`);
}

/**
 * Checks that a file is a complete and intact backup, without loading its state into memory.
 *
 * @throws {BackupDamagedError} if it is not
 */
export async function checkBackupFile(path: string): Promise<void> {
  const sink = { push: () => {}, finish: () => {} };
  await checkBackup(await openFileStream(path), { name: path, sink });
}

function nameOf(path: string): string {
  return path === "-" ? "standard input" : path;
}

async function openFileStream(path: string): Promise<ReadableStream<Uint8Array>> {
  try {
    if (!(await Deno.stat(path)).isDirectory) return (await Deno.open(path)).readable;
  } catch (error) {
    throw fileOperationFailure(error, `Cannot open "${path}"`);
  }
  const way = `choose a file from raftkv snapshot list ${path}`;
  throw fileOperationFailure(`It is a directory; ${way}`, `Cannot open "${path}"`);
}

/**
 * Returns the error for a failed file operation. `action` begins the message, as in
 * `Cannot open "x"`.
 */
export function fileOperationFailure(error: unknown, action: string): CommandFailure {
  const reason = error instanceof Deno.errors.NotFound
    ? "There is no such file or directory"
    : reasonOf(error);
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
