// Reads the SQLite file of a local Deno KV database. SQLite creates files beside a database even to
// read it, so this reads a temporary copy.

import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { existsSync } from "@std/fs/exists";
import { toBinaryString } from "@raftkv/core/codec";
import { EXIT } from "../exit_code.ts";
import { CommandFailure, reasonOf } from "../failures.ts";
import type { Entry, Source } from "./entry.ts";

/**
 * The file name suffixes of a SQLite database and of its write-ahead log, which has the latest
 * writes.
 */
const DATABASE_AND_WAL_SUFFIXES = ["", "-wal"];

/** A row of the table `kv`. Files of early releases have no expiry. */
type Row = { k: Uint8Array; v: Uint8Array; v_encoding: bigint; expiration_ms?: bigint };

/**
 * Opens a temporary copy of a Deno KV SQLite file for reading.
 *
 * @throws {CommandFailure} if it is not such a file, corrupt, or being written
 */
export async function openFileSource(path: string): Promise<Source & Disposable> {
  if (!(await Deno.stat(path)).isFile) {
    const message = `Cannot read "${path}": It is a directory or a pipe; name the SQLite file`;
    throw new CommandFailure(message, { code: "file_not_readable" });
  }
  using stack = new DisposableStack();
  const directory = await Deno.makeTempDir({ prefix: "raftkv_import_" }).catch((error) => {
    const advice = "It needs a temporary copy, so set TMPDIR to a writable folder";
    const message = `Cannot read "${path}": ${advice}: ${reasonOf(error)}`;
    throw new CommandFailure(message, { code: "file_not_readable" });
  });
  stack.defer(() => Deno.removeSync(directory, { recursive: true }));
  const copy = join(directory, "kv");
  await copyDatabase(await Deno.realPath(path), copy);
  try {
    const database = stack.adopt(
      new DatabaseSync(copy, { readOnly: true }),
      (each) => each.close(),
    );
    const counts = checkAndCountEntries(database);
    const kept = stack.move();
    return {
      ...counts,
      entries: () => entriesOf(database),
      [Symbol.dispose]: () => kept.dispose(),
    };
  } catch (error) {
    const message = `Cannot read "${path}": It is not a Deno KV database, or damaged: ${
      reasonOf(error)
    }`;
    throw new CommandFailure(message, { code: "damaged", exitCode: EXIT.damaged });
  }
}

async function copyDatabase(from: string, to: string): Promise<void> {
  const present = () => DATABASE_AND_WAL_SUFFIXES.filter((suffix) => existsSync(from + suffix));
  const state = () =>
    JSON.stringify(present().map((suffix) => Deno.statSync(from + suffix)), ["size", "mtime"]);
  const before = state();
  for (const suffix of present()) await Deno.copyFile(from + suffix, to + suffix);
  if (state() === before) return;
  const message = `Cannot read "${from}": A program is writing it; stop the program first`;
  throw new CommandFailure(message, { code: "file_in_use" });
}

/** Checks all pages and the columns, and counts keys and messages. */
function checkAndCountEntries(database: DatabaseSync): { size: number; queued: number } {
  const column = (sql: string) => database.prepare(sql).all().map((row) => Object.values(row)[0]);
  const countOf = (table: unknown) => Number(column(`SELECT count(*) FROM ${table}`)[0]);
  const [checkResult] = column("PRAGMA quick_check(1)");
  if (checkResult !== "ok") throw new Error(`${checkResult}`.replaceAll("\n", " "));
  const queues = column("SELECT name FROM sqlite_master WHERE name IN ('queue', 'queue_running')");
  return {
    size: countOf("(SELECT k, v, v_encoding FROM kv)"),
    queued: queues.map(countOf).reduce((sum, count) => sum + count, 0),
  };
}

function* entriesOf(database: DatabaseSync): Generator<Entry> {
  const select = database.prepare("SELECT * FROM kv ORDER BY k");
  select.setReadBigInts(true);
  for (const row of select.iterate()) {
    const { k, v, v_encoding, expiration_ms = 0n } = row as Row;
    const expireAtMs = Math.min(Math.max(0, Number(expiration_ms)), Number.MAX_SAFE_INTEGER);
    yield { key: toBinaryString(k), value: v, encoding: Number(v_encoding), expireAtMs };
  }
}
