// Bugs in how entries leave memory and come back, and in the limit of the log on disk.

import { type Mutant, namedTest } from "../mutant.ts";

const readBack = (name: string) => namedTest("core/raft/read_back_test.ts", name);
const stored = (name: string) => namedTest("storage/read_entries_test.ts", name);

const READ_BACK = "core/raft/log/read_back.ts";

/** All of them. */
export const LOG_MEMORY: readonly Mutant[] = [
  {
    row: "own 620",
    bug: "an entry leaves memory before the disk holds it with its term",
    file: READ_BACK,
    anchor: "const through = indexMin(durability.index, last);",
    replacement: "const through = last;",
    killer: readBack("an entry stays in memory while the disk holds one of another term"),
  },
  {
    row: "own 621",
    bug: "an entry that is read back is used whatever its term",
    file: READ_BACK,
    anchor: "entry.index > log.base.index && log.matches(entry));",
    replacement: "entry.index > log.base.index);",
    also: [{ file: READ_BACK, anchor: " && state.log.matches(entries.at(-1)!)", replacement: "" }],
    killer: readBack("an entry that is read back with another term"),
  },
  {
    row: "own 622",
    bug: "a read takes a frame whose checksum does not match",
    file: "storage/wal/read_entries.ts",
    anchor: "readFrameWithCorruptChecksum(bytes, place) : read;",
    replacement: "{ type: bytes[offsetBytes]!, checksum: 0, endBytes: 0, " +
      "content: bytes.subarray(offsetBytes, frameEndAt(bytes, offsetBytes) - 4) } : read;",
    killer: stored("a flipped bit never gives a wrong entry"),
  },
  {
    row: "own 623",
    bug: "an entry that is compacted during a read counts as corrupt",
    file: "storage/wal/read_entries.ts",
    anchor: "    if (entry === undefined && locations.removals !== removals) break;\n",
    replacement: "",
    killer: stored("entries that are replaced or compacted during a read"),
  },
  {
    row: "own 624",
    bug: "no snapshot replaces an applied entry that turns out corrupt",
    file: READ_BACK,
    anchor: "    entryReads.corruptIndex = indexMax(entryReads.corruptIndex, applied);\n",
    replacement: "",
    killer: readBack("a leader replaces an applied entry that turns out corrupt"),
  },
  {
    row: "own 625",
    bug: "a node never repairs a committed entry that turns out corrupt",
    file: READ_BACK,
    anchor: "  log.markCorrupt(lost);\n",
    replacement: "",
    killer: readBack("a committed entry that turns out corrupt is repaired"),
  },
  {
    row: "own 626",
    bug: "a start loads the whole log",
    file: "storage/recovery/durable_state.ts",
    anchor: "lastIndexBeyond(logMemoryBytes)",
    replacement: "lastIndexBeyond(Infinity)",
    killer: stored("a start loads only the newest entries"),
  },
  {
    row: "own 627",
    bug: "a follower's log grows without limit during a slow snapshot",
    file: "core/replica/replica.ts",
    anchor: "holdsAppends: logRoomBytes <= 0 && !this.#stopping",
    replacement: "holdsAppends: false",
    killer: namedTest(
      "core/replica/snapshots_test.ts",
      "a follower whose log has outgrown its snapshot",
    ),
  },
  {
    row: "own 662",
    bug: "a follower waits for entries whose read has stalled",
    file: "core/raft/replication.ts",
    anchor: "indexMax(corruptIndex, skippedIndex)",
    replacement: "corruptIndex",
    killer: readBack("a follower gets a snapshot while a read of the log has stalled"),
  },
  {
    row: "own 663",
    bug: "a leader that waits for a stalled read does not hand over",
    file: "core/raft/leader.ts",
    anchor: "  avoidStalledDisk(state, leader);\n",
    replacement: "",
    killer: readBack("a leader that cannot read the entries to apply hands over"),
  },
  {
    row: "own 664",
    bug: "too many open files count as damage of the log",
    file: "storage/wal/read_entries.ts",
    anchor: " || isUnrelatedToDisk(error)",
    replacement: "",
    killer: stored("an error that says nothing about the disk fails only that read"),
  },
];
