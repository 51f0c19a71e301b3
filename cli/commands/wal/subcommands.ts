// The subcommands of `raftkv wal`.

import { KvStateMachine } from "@raftkv/core/kv";
import { readFence } from "@raftkv/storage";
import {
  type DirectoryReport,
  dumpDirectory,
  inspectDirectory,
  type ReadProgress,
} from "@raftkv/storage/inspect";
import type { Invocation } from "../../command.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { UsageError } from "../../failures.ts";
import { hasLog, listNodeDirectories } from "../cluster/node_directories.ts";
import { ProgressBar } from "../../terminal/progress.ts";
import {
  describeDirectoryOwner,
  describeExpectedStart,
  describeItem,
  describeSegment,
  describeSnapshot,
  jsonOfExpectedStart,
  jsonOfItem,
} from "./dump_lines.ts";

const verifier = () => new KvStateMachine().verifier();

/** Prints the records of a data directory. */
export async function dump({ output, context }: Invocation, path: string): Promise<ExitCode> {
  checkIsSingleNodeDirectory(path);
  let isDamaged = false;
  for await (const item of dumpDirectory(path, { verifier })) {
    if (item.kind !== "record") isDamaged ||= item.report.condition === "damaged";
    // If nobody reads the output any more, keep scanning only to determine the exit code.
    if (output.streams.hasLostReader) continue;
    await output.write(
      output.isJson ? JSON.stringify(jsonOfItem(item)) : describeItem(item, context.stdout),
    );
  }
  return isDamaged ? EXIT.damaged : EXIT.ok;
}

/** Checks the files of a data directory. */
export async function verify({ output, context }: Invocation, path: string): Promise<ExitCode> {
  checkIsSingleNodeDirectory(path);
  const painter = new ProgressBar(context.stderr);
  const startedMs = performance.now();
  const onProgress = ({ bytesRead, bytesTotal }: ReadProgress) => {
    const count = Math.floor(bytesRead / BYTES_PER_MB);
    const elapsedMs = performance.now() - startedMs;
    painter.paint({ count, unit: "MB", bytes: bytesRead, bytesTotal, elapsedMs });
  };
  const report = await withRefusalIfFenced(await inspectDirectory(path, { onProgress, verifier }));
  await painter.clear();
  await output.result({
    json: { ...report, outlook: jsonOfExpectedStart(report.outlook) },
    text: describeDirectoryReport(report),
  });
  return report.isDamaged ? EXIT.damaged : EXIT.ok;
}

/**
 * If the directory has the marker file `fenced`, which forbids a node to serve from it, changes the
 * report to say that a node would refuse to start, even if the files are intact.
 */
async function withRefusalIfFenced(report: DirectoryReport): Promise<DirectoryReport> {
  const reason = report.identity && await readFence(report.path, report.identity.clusterId);
  return reason === null
    ? report
    : { ...report, outlook: { kind: "refused", error: new Error(reason) } };
}

/**
 * Refuses the parent directory of several nodes' data directories, which would otherwise be
 * reported as empty and intact.
 */
function checkIsSingleNodeDirectory(path: string): void {
  const below = hasLog(path) ? [] : listNodeDirectories(path);
  if (below.length === 0) return;
  throw new UsageError(
    `Cannot read "${path}": It holds no node's data; name a directory below it: ${
      below.join(", ")
    }`,
  );
}

const BYTES_PER_MB = 1_000_000;

function describeDirectoryReport(report: DirectoryReport): string {
  const { segments, snapshots, otherNames, outlook, isDamaged } = report;
  const isNewer = [...snapshots, ...segments].some(({ condition }) => condition === "newer");
  return [
    describeDirectoryOwner(report),
    ...snapshots.map(describeSnapshot),
    ...segments.map(describeSegment),
    ...otherNames.map((name) => `${name}  not checked`),
    ...describeExpectedStart(outlook),
    isNewer ? "written by a later release" : isDamaged ? "DAMAGED" : "sound",
  ].join("\n");
}
