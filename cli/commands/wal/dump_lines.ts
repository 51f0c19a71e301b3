// Describes the content of a data directory as JSON and as text.

import type { HardState, LogPosition } from "@raftkv/core/raft";
import type {
  DirectoryReport,
  DumpItem,
  LogRecord,
  OpenForecast,
  SegmentReport,
  SnapshotReport,
} from "@raftkv/storage/inspect";
import { contentOf, describeEntry } from "./entry_lines.ts";
import type { Sink } from "../../context.ts";
import { countWithNoun } from "../../parse/units.ts";

/** Returns a snapshot, segment or record as JSON. */
export function jsonOfItem(item: DumpItem): unknown {
  if (item.kind !== "record") return { kind: item.kind, ...item.report };
  const { name, offsetBytes, record, isWhole } = item;
  return { kind: record.kind, file: name, offsetBytes, isWhole, ...jsonFieldsOfRecord(record) };
}

/** Returns a snapshot, segment or record as a line. */
export function describeItem(item: DumpItem, sink: Sink): string {
  if (item.kind === "snapshot") return describeSnapshot(item.report);
  if (item.kind === "segment") return describeSegment(item.report);
  const torn = item.isWhole ? "" : "  (part of an incomplete batch: ignored)";
  return `  ${String(item.offsetBytes).padStart(10)}  ${describeRecord(item.record, sink)}${torn}`;
}

/** Describes a snapshot file in one line. */
export function describeSnapshot(report: SnapshotReport): string {
  const { name, sizeBytes, condition, meta, isDecoded } = report;
  const reason = condition === "sound" && isDecoded === false
    ? "Only its digest is checked: Only the program that wrote it can decode the state"
    : report.reason;
  const content = meta === null
    ? ""
    : `  up to ${describeLogPosition(meta.last)}, voters ${meta.configuration.voters.join(",")}, ` +
      `digest of the state ${meta.digest}`;
  return `${name}  ${condition}  ${sizeBytes} bytes${content}${
    reason === null ? "" : `  ${reason}`
  }`;
}

/** Describes a log segment in one line. */
export function describeSegment({ name, sizeBytes, condition, content, damage }: SegmentReport) {
  const inside = content === null
    ? ""
    : `  ${countWithNoun(content.entryCount, "entry", "entries")} after ${
      describeLogPosition(content.previous)
    } up to ` +
      `${describeLogPosition(content.last)}, ${describeHardState(content.hardState)}` +
      `${content.isSealed ? ", sealed" : ""}${content.startsAnew ? ", starts anew" : ""}`;
  const wrong = damage === null ? "" : `  at byte ${damage.offsetBytes}: ${damage.reason}`;
  return `${name}  ${condition}  ${sizeBytes} bytes${inside}${wrong}`;
}

/** Returns, as JSON, the prediction of what a node would do if it started on the directory. */
export function jsonOfExpectedStart(outlook: OpenForecast): unknown {
  if (outlook.kind !== "refused") return outlook;
  const { name, message } = outlook.error;
  return { kind: outlook.kind, error: name, message };
}

/** Returns, as lines of text, the prediction of what a node would do if it started on the directory. */
export function describeExpectedStart(outlook: OpenForecast): readonly string[] {
  switch (outlook.kind) {
    case "empty":
      return ["Empty: a node would start a new log"];
    case "refused":
      return [`A node would refuse to start: ${outlook.error.message}`];
    case "opens": {
      const { base, last, lost, isStateLost, snapshot, hardState, mends } = outlook;
      const from = snapshot === null
        ? ""
        : `the snapshot up to ${describeLogPosition(snapshot.last)} and `;
      return [
        ...mends.map((mend) => `A node would repair it: ${mend}`),
        ...describeCorruptEntries(lost),
        ...(isStateLost
          ? [`No intact snapshot up to its log: the node would wait for a snapshot from the leader`]
          : []),
        `A node would start with ${from}the log after ${describeLogPosition(base)} up to ` +
        `${describeLogPosition(last)}, ${describeHardState(hardState)}`,
      ];
    }
  }
}

function describeCorruptEntries(lost: readonly LogPosition[]): readonly string[] {
  const [first] = lost;
  if (first === undefined) return [];
  const which = lost.length === 1
    ? `Entry ${first.index} is`
    : `${lost.length} entries from ${first.index} to ${lost.at(-1)!.index} are`;
  return [`${which} corrupt: the node cannot lead until other members have sent them`];
}

/** Returns the path of a data directory, with the node and cluster that it belongs to. */
export function describeDirectoryOwner({ path, identity }: DirectoryReport): string {
  return identity === null
    ? path
    : `${path}: node ${identity.nodeId} of cluster ${identity.clusterId}`;
}

function jsonFieldsOfRecord(record: LogRecord): object {
  switch (record.kind) {
    case "entry":
    case "repair": {
      const { index, term, timeMs, kind } = record.entry;
      const { previousTerm, entry } = record;
      return { index, term, timeMs, entryKind: kind, previousTerm, content: contentOf(entry) };
    }
    case "hard_state":
      return record.hardState;
    case "commit":
      return record.commit;
    case "seal":
      return {};
  }
}

function describeRecord(record: LogRecord, sink: Sink): string {
  switch (record.kind) {
    case "entry":
      return describeEntry(record.entry, sink);
    case "repair":
      return `${describeEntry(record.entry, sink)}  (repaired copy of a corrupt entry)`;
    case "hard_state":
      return `hard state  ${describeHardState(record.hardState)}`;
    case "commit":
      return `commit  the log ends with ${describeLogPosition(record.commit.last)}, ` +
        `durable up to byte ${record.commit.durableBytes}`;
    case "seal":
      return "seal  another segment follows";
  }
}

function describeHardState(hardState: HardState | null): string {
  if (hardState === null) return "term and vote may be corrupt";
  const { term, votedFor } = hardState;
  return `term ${term}${votedFor === null ? "" : `, voted for ${votedFor}`}`;
}

function describeLogPosition({ index, term }: LogPosition): string {
  return index === 0 ? "the beginning" : `${index} of term ${term}`;
}
