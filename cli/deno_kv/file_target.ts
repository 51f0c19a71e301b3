// Writes a new SQLite file that `Deno.openKv(path)` opens.

import { dirname } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { existsSync } from "@std/fs/exists";
import { bytesOf } from "@raftkv/core/codec";
import { CommandFailure, reasonOf } from "../failures.ts";
import type { Target } from "./entry.ts";

const QUEUE_MESSAGE_COLUMNS_SQL =
  "id TEXT NOT NULL, data BLOB NOT NULL, backoff_schedule TEXT NOT NULL, keys_if_undelivered BLOB NOT NULL";

/**
 * The tables of Deno KV's SQLite format in version 3, as they are after one write. Deno migrates
 * them to any later version.
 */
const SCHEMA = `
  CREATE TABLE migration_state (k INTEGER NOT NULL PRIMARY KEY, version INTEGER NOT NULL);
  INSERT INTO migration_state VALUES (0, 3);
  CREATE TABLE data_version (
    k INTEGER PRIMARY KEY, version INTEGER NOT NULL, seq INTEGER NOT NULL DEFAULT 0
  );
  INSERT INTO data_version VALUES (0, 1, 0);
  CREATE TABLE kv (
    k BLOB PRIMARY KEY, v BLOB NOT NULL, v_encoding INTEGER NOT NULL, version INTEGER NOT NULL,
    seq INTEGER NOT NULL DEFAULT 0, expiration_ms INTEGER NOT NULL DEFAULT -1
  ) WITHOUT ROWID;
  CREATE INDEX kv_expiration_ms_idx ON kv (expiration_ms);
  CREATE TABLE queue (ts INTEGER NOT NULL, ${QUEUE_MESSAGE_COLUMNS_SQL}, PRIMARY KEY (ts, id));
  CREATE TABLE queue_running (
    deadline INTEGER NOT NULL, ${QUEUE_MESSAGE_COLUMNS_SQL}, PRIMARY KEY (deadline, id)
  );
`;

/**
 * Creates a file with the entries that `fill` stores. The file appears only when it is complete.
 *
 * @throws {CommandFailure} if it exists, or cannot be created
 */
export async function writeFileTarget<T>(
  path: string,
  fill: (target: Target) => Promise<T>,
): Promise<T> {
  checkFileDoesNotExist(path);
  const partial = await createPartialFile(path);
  try {
    const result = await fillDatabase(partial, fill);
    checkFileDoesNotExist(path);
    await Deno.rename(partial, path);
    return result;
  } catch (error) {
    await Deno.remove(partial);
    throw error;
  }
}

async function fillDatabase<T>(path: string, fill: (target: Target) => Promise<T>): Promise<T> {
  const database = new DatabaseSync(path);
  try {
    database.exec(`PRAGMA journal_mode = MEMORY; BEGIN; ${SCHEMA}`);
    const insert = database.prepare("INSERT INTO kv VALUES (?, ?, ?, 1, 0, ?)");
    const result = await fill({
      store(entries) {
        for (const { key, value, encoding, expireAtMs } of entries) {
          insert.run(bytesOf(key), value, encoding, expireAtMs || -1);
        }
      },
    });
    database.exec("COMMIT");
    return result;
  } finally {
    database.close();
  }
}

/**
 * Throws if the file or its `-wal` file exists. SQLite would apply a leftover log to the new
 * database.
 */
function checkFileDoesNotExist(path: string): void {
  const taken = [path, `${path}-wal`].find((each) => existsSync(each));
  if (taken !== undefined) throw fileNotWritableFailure(path, `"${taken}" exists; name a new file`);
}

async function createPartialFile(path: string): Promise<string> {
  try {
    return await Deno.makeTempFile({ dir: dirname(path), prefix: "raftkv_", suffix: ".partial" });
  } catch (error) {
    throw fileNotWritableFailure(
      path,
      error instanceof Deno.errors.NotFound ? "There is no such directory" : reasonOf(error),
    );
  }
}

function fileNotWritableFailure(path: string, reason: string): CommandFailure {
  return new CommandFailure(`Cannot write "${path}": ${reason}`, { code: "file_not_writable" });
}
