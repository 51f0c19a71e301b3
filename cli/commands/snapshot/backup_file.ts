/**
 * Reads, writes and describes backup files.
 *
 * @module
 */

import { BackupReader, type BackupSummary } from "@raftkv/storage/backup";
import { CommandFailure, reasonOf } from "../../failures.ts";

/**
 * Reads and verifies a backup.
 *
 * @throws {BackupDamagedError} if it is incomplete, changed, or not a backup
 */
export async function readBackup(path: string): Promise<BackupSummary> {
  const reader = new BackupReader(path, () => {});
  for await (const bytes of await openStream(path)) reader.push(bytes);
  return reader.finish();
}

/** Yields the state in a backup; throws at the end if the file is damaged. */
export async function* stateOf(path: string): AsyncGenerator<Uint8Array> {
  let parts: Uint8Array[] = [];
  const reader = new BackupReader(path, (part) => parts.push(part));
  for await (const bytes of await openStream(path)) {
    reader.push(bytes);
    yield* parts;
    parts = [];
  }
  reader.finish();
}

async function openStream(path: string): Promise<ReadableStream<Uint8Array>> {
  try {
    return (await Deno.open(path)).readable;
  } catch (error) {
    throw failure(error, `Cannot open "${path}"`);
  }
}

/**
 * Writes a file that only its owner can read. It has another name until it is complete and synced,
 * so that a file with this name is always complete.
 */
export async function writeWhole(
  path: string,
  write: (put: (bytes: Uint8Array) => Promise<void>, draft: string) => Promise<void>,
): Promise<void> {
  const draft = `${path}.partial`;
  const file = await Deno.open(draft, { write: true, create: true, truncate: true, mode: 0o600 })
    .catch((error: unknown) => {
      throw failure(error, `Cannot write "${draft}"`);
    });
  try {
    // An older draft may exist with other permissions.
    if (Deno.build.os !== "windows") await Deno.chmod(draft, 0o600);
    await write(async (bytes) => {
      for (let at = 0; at < bytes.length;) at += await file.write(bytes.subarray(at));
    }, draft);
    await file.sync();
    file.close();
  } catch (error) {
    file.close();
    await Deno.remove(draft);
    throw error;
  }
  await Deno.rename(draft, path);
}

function failure(error: unknown, what: string): CommandFailure {
  const reason = error instanceof Deno.errors.NotFound ? "There is no such file" : reasonOf(error);
  return new CommandFailure(`${what}: ${reason}`, { code: "file_not_usable" });
}

/** Returns the description of a backup as JSON. */
export function jsonOfBackup({ header, sizeBytes, digest }: BackupSummary): object {
  const { identity: { clusterId, nodeId }, takenAtMs, revision, point } = header;
  const { last, configuration } = point;
  return { clusterId, nodeId, takenAtMs, revision, last, configuration, sizeBytes, digest };
}

/** Returns the description of a backup as lines. */
export function describeBackup(
  path: string,
  { header, sizeBytes, digest }: BackupSummary,
): readonly string[] {
  const { identity: { clusterId, nodeId }, takenAtMs, revision, point } = header;
  const { last, configuration } = point;
  return [
    `${path}: sound, ${sizeBytes} bytes of state`,
    `of cluster ${clusterId}`,
    `written by ${nodeId} at ${new Date(takenAtMs).toISOString()}`,
    `revision ${revision}, entry ${last.index} of term ${last.term}`,
    ...configuration.members.map(({ id, url }) => `member ${id} ${url}`),
    `SHA-256 ${digest}`,
  ];
}
