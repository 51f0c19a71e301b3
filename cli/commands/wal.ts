/**
 * `raftkv wal`: shows or checks a data directory.
 *
 * @module
 */

import type { DirectoryReport, ReadProgress } from "@raftkv/storage/inspect";
import type { Command, Invocation } from "../command.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { UsageError } from "../failures.ts";
import { hasLog, nodesBelow } from "./cluster/node_directories.ts";
import { ProgressBar } from "../terminal/progress.ts";
import { runSubcommand } from "../subcommands.ts";
import {
  describeItem,
  describeOutlook,
  describeOwner,
  describeSegment,
  describeSnapshot,
  jsonOfItem,
  jsonOfOutlook,
} from "./wal/dump_lines.ts";

/** Prints the records of a data directory, or checks its files. */
export const walCommand: Command = {
  name: "wal",
  summary: "Show or check a data directory",
  usage: "dump|verify DIR",
  arity: [2, 2],
  flags: () => [],
  details: [
    "dump prints each snapshot, segment and record as a line. verify reads all files, reports " +
    "the state of each, and shows what a node would do with the directory.",
    "Both only read and take no lock, so the node may be running. The exit code is 5 if " +
    "anything is damaged. An incomplete record at the end of the log (a torn tail) is no " +
    "damage: the node was writing it, or crashed while writing it, and removes it without " +
    "losing an acknowledged write.",
  ],
  examples: [
    { line: "raftkv wal verify data/n1", meaning: "Check a data directory" },
    { line: "raftkv wal dump data/n1 --json", meaning: "Print every record as a line of JSON" },
  ],
  run: (invocation) => runSubcommand(invocation, { command: "wal", verbs: { dump, verify } }),
};

async function loadInspect() {
  const { KvStateMachine } = await import("@raftkv/core/kv");
  const verifier = () => new KvStateMachine().verifier();
  return { ...await import("@raftkv/storage/inspect"), verifier };
}

async function dump({ output }: Invocation, path: string): Promise<ExitCode> {
  checkIsOfOneNode(path);
  const { dumpDirectory, verifier } = await loadInspect();
  let isDamaged = false;
  for await (const item of dumpDirectory(path, { verifier })) {
    if (item.kind !== "record") isDamaged ||= item.report.condition === "damaged";
    await output.write(output.isJson ? JSON.stringify(jsonOfItem(item)) : describeItem(item));
  }
  return isDamaged ? EXIT.damaged : EXIT.ok;
}

async function verify({ output, context }: Invocation, path: string): Promise<ExitCode> {
  checkIsOfOneNode(path);
  const { inspectDirectory, verifier } = await loadInspect();
  const painter = new ProgressBar(context.stderr);
  const startedMs = performance.now();
  const onProgress = ({ bytesRead, bytesTotal }: ReadProgress) => {
    const count = Math.floor(bytesRead / BYTES_PER_MB);
    const elapsedMs = performance.now() - startedMs;
    painter.paint({ count, unit: "MB", bytes: bytesRead, bytesTotal, elapsedMs });
  };
  const report = await withFence(await inspectDirectory(path, { onProgress, verifier }));
  await painter.clear();
  await output.result({
    json: { ...report, outlook: jsonOfOutlook(report.outlook) },
    text: describe(report),
  });
  return report.isDamaged ? EXIT.damaged : EXIT.ok;
}

/** Adds that no node starts on a fenced directory, however sound its files are. */
async function withFence(report: DirectoryReport): Promise<DirectoryReport> {
  const { readFence } = await import("@raftkv/storage");
  const reason = report.identity && await readFence(report.path, report.identity.clusterId);
  return reason === null
    ? report
    : { ...report, outlook: { kind: "refused", error: new Error(reason) } };
}

/** Refuses the directory above those of the nodes, which would pass as empty and sound. */
function checkIsOfOneNode(path: string): void {
  const below = hasLog(path) ? [] : nodesBelow(path);
  if (below.length === 0) return;
  throw new UsageError(
    `Cannot read "${path}": It holds no node's data; name a directory below it: ${
      below.join(", ")
    }`,
  );
}

const BYTES_PER_MB = 1_000_000;

function describe(report: DirectoryReport): string {
  const { segments, snapshots, otherNames, outlook, isDamaged } = report;
  const isNewer = [...snapshots, ...segments].some(({ condition }) => condition === "newer");
  return [
    describeOwner(report),
    ...snapshots.map(describeSnapshot),
    ...segments.map(describeSegment),
    ...otherNames.map((name) => `${name}  not looked at`),
    ...describeOutlook(outlook),
    isNewer ? "written by a later release" : isDamaged ? "DAMAGED" : "sound",
  ].join("\n");
}
