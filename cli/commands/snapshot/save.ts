/**
 * `raftkv snapshot save`: receives a backup and decodes it before the file gets its name.
 *
 * @module
 */

import { DecodeError } from "@raftkv/core/codec";
import { KvStateMachine } from "@raftkv/core/kv";
import { BackupReader, type BackupSummary } from "@raftkv/storage/backup";
import type { Invocation } from "../../command.ts";
import { connectFor } from "../../connect/connection.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { CommandFailure, reasonOf } from "../../failures.ts";
import { ProgressBar } from "../../terminal/progress.ts";
import { jsonOfBackup, stateOf, writeWhole } from "./backup_file.ts";
import { stopSignal } from "../../stop_signal.ts";

/** Saves a backup from the first node that sends one. */
export async function save(invocation: Invocation, path: string): Promise<ExitCode> {
  const { output } = invocation;
  await using client = connectFor(invocation, { isInOrder: true });
  const body = await client.backup().catch((error) => {
    throw failure(`No node sent a backup: ${reasonOf(error)}`, "no_backup");
  });
  const summary = await keep(invocation, { path, body });
  const { header, sizeBytes } = summary;
  const { identity: { clusterId, nodeId }, revision, point: { last } } = header;
  await output.result({
    json: { file: path, ...jsonOfBackup(summary) },
    text: `saved revision ${revision} (entry ${last.index} of term ${last.term}, ` +
      `${sizeBytes} bytes) to ${path}\n` +
      `of cluster ${clusterId}, from node ${nodeId}\nSHA-256 ${summary.digest}`,
  });
  return EXIT.ok;
}

/** A node that sends nothing for this long during a backup has failed. */
const SILENCE_MS_MAX = 30_000;

const BYTES_PER_MB = 1_000_000;

async function keep(
  { context }: Invocation,
  { path, body }: { readonly path: string; readonly body: ReadableStream<Uint8Array> },
): Promise<BackupSummary> {
  const painter = new ProgressBar(context.stderr);
  const startedMs = performance.now();
  const reader = new BackupReader(path, () => {});
  let bytes = 0;
  using stop = stopSignal(context);
  const stoppable = body.pipeThrough(new TransformStream<Uint8Array, Uint8Array>(), stop);
  try {
    await writeWhole(path, async (put, draft) => {
      for await (const piece of withoutSilence(stoppable)) {
        reader.push(piece);
        await put(piece);
        bytes += piece.length;
        const elapsedMs = performance.now() - startedMs;
        const count = Math.floor(bytes / BYTES_PER_MB);
        painter.paint({ count, unit: "MB", bytes, bytesTotal: undefined, elapsedMs });
      }
      // Throws for an incomplete backup, before the file gets its name.
      reader.finish();
      await verifyState(draft);
    });
  } catch (error) {
    if (!stop.signal.aborted) throw error;
    throw failure(`Stopped after ${bytes} bytes; nothing was saved`, "interrupted");
  } finally {
    await painter.clear();
  }
  return reader.finish();
}

/** Decodes the state of a backup whose digest matches. */
async function verifyState(path: string): Promise<void> {
  const verifier = new KvStateMachine().verifier();
  try {
    for await (const slice of stateOf(path)) verifier.push(slice);
    verifier.finish();
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    const message = `Cannot save a backup that would not load: ${error.reason}`;
    throw new CommandFailure(message, { code: "damaged", exitCode: EXIT.damaged });
  }
}

async function* withoutSilence(body: ReadableStream<Uint8Array>): AsyncGenerator<Uint8Array> {
  const reader = body.getReader();
  try {
    for (;;) {
      const { promise: silence, reject } = Promise.withResolvers<never>();
      const timer = setTimeout(
        () => reject(failure("The node stopped sending before the end", "timeout")),
        SILENCE_MS_MAX,
      );
      const { done, value } = await Promise.race([reader.read(), silence])
        .finally(() => clearTimeout(timer));
      if (done) return;
      yield value;
    }
  } catch (error) {
    if (error instanceof CommandFailure) throw error;
    const reason = reasonOf(error);
    throw failure(`The connection broke before the end: ${reason}`, "connection_broken");
  } finally {
    await reader.cancel().catch(() => {});
  }
}

function failure(message: string, code: string): CommandFailure {
  return new CommandFailure(message, { code });
}
