/**
 * Reads and decodes all snapshots of a directory for an inspection.
 *
 * @module
 */

import { UnknownFormatError } from "@raftkv/core/codec";
import type { StateRestorer } from "@raftkv/core/replica";
import type { ProgressMeter } from "../read_progress.ts";
import { findSnapshots, type FoundSnapshot, tryLoading } from "../snapshot/find_snapshots.ts";
import { type Directory, sizeOf } from "../vfs/vfs.ts";
import { type SnapshotReport, snapshotReportOf } from "./inspection_report.ts";

/** Returns the snapshots as their node would find them, and a report of each. */
export async function inspectSnapshots(
  directory: Directory,
  { names, meter, verifier }: {
    readonly names: readonly string[];
    readonly meter: ProgressMeter;
    readonly verifier: (() => StateRestorer) | undefined;
  },
): Promise<{ snapshots: FoundSnapshot[]; snapshotReports: SnapshotReport[] }> {
  const snapshots: FoundSnapshot[] = [];
  const snapshotReports: SnapshotReport[] = [];
  for (const found of await findSnapshots(directory, { names, meter, readsAll: true })) {
    const tried = verifier === undefined
      ? found
      : await tryLoading(directory, { found, restorer: verifier() });
    // A program with a state machine of its own reads what this verifier does not know.
    const isForeign = tried.refusal instanceof UnknownFormatError && tried.refusal.newer === null;
    const snapshot = isForeign ? found : tried;
    const report = snapshotReportOf(snapshot, await sizeOf(directory, found.name));
    snapshots.push(snapshot);
    snapshotReports.push({
      ...report,
      isDecoded: verifier !== undefined && !isForeign && report.condition === "sound",
    });
  }
  return { snapshots, snapshotReports };
}
