// Reads the clusters that earlier releases have written, for the runs of whole nodes that begin
// with one. `tests/compat/write_golden.ts` has recorded them.

import type { RecordedFiles, RecordingSource } from "@raftkv/sim-nodes";
import { GoldenArchive } from "../../tests/support/harness/golden_archive.ts";

const FOUNDERS = [1, 2, 3].map((number) => `n${number}=http://127.0.0.1:3200${number}`).join();

/** The settings of each recorded member, by the name of its directory. */
const FLAGS_BY_MEMBER = {
  n1: { id: "n1", cluster: FOUNDERS },
  n2: { id: "n2", cluster: FOUNDERS },
  n4: { join: "http://127.0.0.1:32001", replaces: "n3" },
};

/** The recorded stores below the oldest running version. A change of this list changes the runs. */
export const RECORDINGS: readonly RecordingSource[] = [
  "v1/cluster",
  "v2/cluster",
  "v2/large_replies",
  "v3/cluster",
  "v4/cluster",
  "v4/12989dbe",
  "v5/cluster",
  "v6/cluster",
  "v7/cluster",
  "v7/13c6f511",
  "v8/cluster",
  "v9/cluster",
  "v10/cluster",
  "v10/5a10da47",
].map((name) => ({
  name,
  read: () => Promise.resolve(readRecordedFiles(new GoldenArchive(name))),
}));

function readRecordedFiles(set: GoldenArchive): RecordedFiles {
  const members = Object.entries(FLAGS_BY_MEMBER)
    .map(([member, flags]) => ({ flags, files: set.filesIn(member) }));
  return { members, backup: set.bytes("backup")! };
}
