// `raftkv snapshot save`: receives a backup, and checks it before it counts as saved.

import { KvError, type KvErrorCode } from "@raftkv/client";
import { DecodeError } from "@raftkv/core/codec";
import { KvStateMachine } from "@raftkv/core/kv";
import { writeBackupFile } from "@raftkv/server/backup-files";
import type { Invocation } from "../../command.ts";
import { openCommandClient } from "../../connect/connection.ts";
import { type CliContext, OutputClosed, type Sink } from "../../context.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { CommandFailure, reasonOf, UsageError } from "../../failures.ts";
import { BYTES_PER_MB, ProgressBar } from "../../terminal/progress.ts";
import { fileOperationFailure, jsonOfBackup, STALE_BACKUP_WARNING } from "./backup_file.ts";
import {
  checkBackup,
  type CheckedBackup,
  type Chunks,
  describeUndecodableParts,
} from "./check_backup.ts";
import { storeOrCustomMachineRestorer } from "./saved_machine.ts";
import { listenForStop } from "../../stop_signal.ts";

/** Saves a backup from the first node that sends one. */
export async function save(invocation: Invocation<"stale">, path: string): Promise<ExitCode> {
  const { output, context } = invocation;
  const target = await chooseBackupTarget(output.streams.strict.stdout, path);
  await using client = openCommandClient(invocation, { isInOrder: true });
  const isStale = invocation.flags.has("stale");
  const body = await client.backup(isStale ? { consistency: "stale" } : {}).catch((error) => {
    const lacksMajority = !isStale && error instanceof KvError &&
      NO_MAJORITY_ERROR_CODES.includes(error.code);
    const hint = lacksMajority ? "\nIf a majority is down, --stale saves what one node has." : "";
    throw newCommandFailure(`No node sent a backup: ${reasonOf(error)}${hint}`, "no_backup");
  });
  const backup = await writeBackupWithProgress(context, body, target);
  const report = savedBackupReport(backup, target);
  const { text } = report;
  const json = { file: path, ...report.json };
  // A device may be standard output, where a report would become a part of the backup.
  if (target.kind === "stream") {
    await context.stderr.write(`${output.isJson ? JSON.stringify(json) : text}\n`);
  } else await output.result({ json, text });
  if (target.kind === "old_file") await output.note(`replaced the earlier ${path}`);
  if (backup.kind !== "decoded") {
    await output.note(
      `a newer release wrote the backup: its checksum is right, but this release could not check ` +
        `${describeUndecodableParts(backup)}; inspect and restore it with the release of the nodes`,
    );
  }
  return EXIT.ok;
}

function savedBackupReport(
  { kind, summary }: CheckedBackup,
  { name }: BackupTarget,
): { json: object; text: string } {
  const checksum = `SHA-256 ${summary.sha256}`;
  if (kind === "newer_header") {
    return {
      json: { ...summary, unchecked: ["header", "state"] },
      text: `saved a backup to ${name}\n${checksum}`,
    };
  }
  const { identity: { clusterId, nodeId }, revision, point: { last }, isStale } = summary.header;
  return {
    json: { ...jsonOfBackup(summary), unchecked: kind === "newer_state" ? ["state"] : undefined },
    text: [
      `saved revision ${revision} (entry ${last.index} of term ${last.term}, ` +
      `${summary.sizeBytes} bytes) to ${name}`,
      `of cluster ${clusterId}, from node ${nodeId}`,
      ...isStale ? [STALE_BACKUP_WARNING] : [],
      checksum,
    ].join("\n"),
  };
}

const NO_MAJORITY_ERROR_CODES: readonly KvErrorCode[] = ["no_leader", "timeout"];

/** The destination of `snapshot save`: a file, or a stream such as standard output. */
interface BackupTarget {
  readonly kind: "new_file" | "old_file" | "stream";
  readonly name: string;
  /** Writes and verifies the backup. */
  readonly write: (chunks: Chunks) => Promise<CheckedBackup>;
}

/**
 * Chooses how to write the backup to `path`. A regular file is replaced, a symbolic link is
 * followed, and a pipe or a device is written to in place.
 */
async function chooseBackupTarget(stdout: Sink, path: string): Promise<BackupTarget> {
  if (path === "-") {
    if (stdout.isTerminal) {
      throw new UsageError("Cannot write a backup to a terminal: Pipe it, or name a file");
    }
    const name = "standard output";
    const write = (chunks: Chunks) =>
      checkBackupWouldLoad(teeChunks(chunks, (bytes) => stdout.write(bytes)), name);
    return { kind: "stream", name, write };
  }
  const found = await Deno.stat(path).catch(() => null);
  if (found?.isDirectory) {
    throw new UsageError(`Cannot write "${path}": It is a directory; name a file in it`);
  }
  if (found !== null && !found.isFile) {
    return { kind: "stream", name: path, write: (chunks) => writeBackupToDevice(chunks, path) };
  }
  const real = found === null ? path : await Deno.realPath(path);
  return {
    kind: found === null ? "new_file" : "old_file",
    name: path,
    write: (chunks) =>
      writeBackupFile(chunks, {
        path: real,
        draft: `${real}.partial`,
        verify: (written) => checkBackupWouldLoad(written, path),
      }),
  };
}

async function writeBackupToDevice(chunks: Chunks, path: string): Promise<CheckedBackup> {
  using device = await Deno.open(path, { write: true });
  const write = async (bytes: Uint8Array) => {
    for (let at = 0; at < bytes.length;) at += await device.write(bytes.subarray(at));
  };
  return await checkBackupWouldLoad(teeChunks(chunks, write), path);
}

async function* teeChunks(chunks: Chunks, write: (bytes: Uint8Array) => Promise<void>): Chunks {
  for await (const chunk of chunks) {
    await write(chunk);
    yield chunk;
  }
}

function checkBackupWouldLoad(chunks: Chunks, name: string): Promise<CheckedBackup> {
  return checkBackup(chunks, {
    name,
    sink: storeOrCustomMachineRestorer(new KvStateMachine().verifier()),
  });
}

/** Writes the body to the target, with progress, until it ends or the program is asked to stop. */
async function writeBackupWithProgress(
  context: CliContext,
  body: ReadableStream<Uint8Array>,
  target: BackupTarget,
): Promise<CheckedBackup> {
  const painter = new ProgressBar(context.stderr);
  const startedMs = performance.now();
  let bytes = 0;
  using stop = listenForStop(context);
  const stoppable = body.pipeThrough(new TransformStream<Uint8Array, Uint8Array>(), stop);
  async function* counted(): Chunks {
    for await (const chunk of receivedChunks(stoppable)) {
      yield chunk;
      bytes += chunk.length;
      const elapsedMs = performance.now() - startedMs;
      const count = Math.floor(bytes / BYTES_PER_MB);
      painter.paint({ count, unit: "MB", bytes, bytesTotal: undefined, elapsedMs });
    }
  }
  try {
    return await target.write(counted());
  } catch (error) {
    if (!stop.signal.aborted) throw saveFailureOf(error, target);
    throw newCommandFailure(`Stopped after ${bytes} bytes; nothing was saved`, "interrupted");
  } finally {
    await painter.clear();
  }
}

function saveFailureOf(error: unknown, { name }: BackupTarget): unknown {
  if (error instanceof DecodeError) {
    const message = `Cannot save a backup that would not load: ${error.reason}`;
    return new CommandFailure(message, { code: "damaged", exitCode: EXIT.damaged });
  }
  // A closed pipe is a failure here, because the backup was not delivered.
  const isOfFile = error instanceof OutputClosed || /\(os error \d+\)/.test(reasonOf(error));
  return isOfFile && !(error instanceof CommandFailure)
    ? fileOperationFailure(error, `Cannot write the backup to ${name}`)
    : error;
}

async function* receivedChunks(body: ReadableStream<Uint8Array>): AsyncGenerator<Uint8Array> {
  try {
    yield* body;
  } catch (error) {
    if (!(error instanceof KvError)) {
      const message = `The connection broke before the end: ${reasonOf(error)}`;
      throw newCommandFailure(message, "connection_broken");
    }
    if (error.code === "timeout") {
      throw newCommandFailure("The node stopped sending before the end", "timeout");
    }
    // The client has found that the file ends early. The check of the file reports that as damage.
  }
}

function newCommandFailure(message: string, code: string): CommandFailure {
  return new CommandFailure(message, { code });
}
