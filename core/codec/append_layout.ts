// The binary layout of an AppendEntries request. It is coded directly, not declared with `struct`,
// because every write passes through it and a declared layout is slower.

import type { Entry } from "../raft/entry.ts";
import type { AppendRequest } from "../raft/message.ts";
import { ENTRY_BYTES_MIN, readEntry, writeEntry } from "./entry_codec.ts";
import { readLogIndex, readLogPosition, readTerm, writeLogPosition } from "./ids_codec.ts";
import type { Layout } from "./layout.ts";

/**
 * Writes and reads the fields of an AppendEntries request. Reading checks that the entries follow
 * `previous` without a gap, with terms that neither decrease nor exceed the leader's.
 */
export const APPEND_REQUEST_LAYOUT: Layout<AppendRequest> = {
  write(writer, { term, previous, entries, leaderCommit }) {
    writer.varint(term);
    writeLogPosition(writer, previous);
    writer.varint(entries.length);
    for (const entry of entries) writeEntry(writer, entry);
    writer.varint(leaderCommit);
  },
  read(reader) {
    const term = readTerm(reader);
    const previous = readLogPosition(reader);
    const entries: Entry[] = [];
    let last = previous;
    for (let left = reader.count(ENTRY_BYTES_MIN); left > 0; left--) {
      const entry = readEntry(reader);
      if (entry.index !== last.index + 1) reader.fail("Entry indexes are not consecutive");
      if (entry.term < last.term) reader.fail("Entry terms decrease");
      entries.push(entry);
      last = entry;
    }
    if (last.term > term) reader.fail("Entry has a higher term than the leader");
    return { type: "append_request", term, previous, entries, leaderCommit: readLogIndex(reader) };
  },
};
