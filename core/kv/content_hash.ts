// The hash by which members compare the contents of their stores.
//
// It covers the revisions, the keys with their readable history, the leases, and roles and tokens.
// Each item is hashed in the encoding that snapshots give it, in the order of its key or id, so
// neither the layout of memory nor the size of a step matters. Members of different releases
// compare their hashes: a change of the definition needs a new version of the state.

import { ByteWriter } from "../codec/byte_writer.ts";
import { type Steps, WORK_UNITS_PER_STEP, workUnitsForBytes } from "../steps.ts";
import { type AuthChange, writeAuthChange } from "./auth/auth_change.ts";
import { type LeaseReader, writeLease } from "./leases/lease.ts";
import type { HistoryView, PastRecord } from "./mvcc/history.ts";
import type { RecordReader } from "./mvcc/record_table.ts";
import { KEY_FIRST, keyAfter } from "./records/key.ts";
import { RollingHash } from "./records/rolling_hash.ts";
import type { KvState } from "./state.ts";

/**
 * Takes a view of the state, and returns a generator that hashes it in small steps. Entries may be
 * applied between the steps.
 */
export function hashContents(state: KvState): Steps<string> {
  const hash = new RollingHash();
  hash.addInteger(state.revision);
  hash.addInteger(state.compactRevision);
  return combineSectionsIntoHash(hash, [
    hashRecordsInSteps(hash, state.records.view()),
    hashHistoryInSteps(hash, state.history.view(), state.compactRevision),
    hashLeasesInSteps(hash, state.leases.view()),
    hashAuthInSteps(hash, state.auth.capture()),
  ]);
}

function* combineSectionsIntoHash(
  hash: RollingHash,
  sections: readonly Steps<void>[],
): Steps<string> {
  for (const section of sections) {
    yield* section;
    // No item has the length 0, so this ends a section.
    hash.addInteger(0);
  }
  return hash.toString();
}

// A corrupt key or revision can make a scan jump back, or past the end. So each loop stops after as
// many items as the view has, or at a step that finds none.

function* hashRecordsInSteps(hash: RollingHash, records: RecordReader): Steps<void> {
  for (let left = records.size, start = KEY_FIRST; left > 0;) {
    let work = 0;
    records.scanRecords(start, (record) => {
      hash.addBytes(record.bytes);
      left--;
      work += 1 + workUnitsForBytes(record.sizeBytes);
      if (work >= WORK_UNITS_PER_STEP) start = keyAfter(record.key);
      return work < WORK_UNITS_PER_STEP;
    });
    if (work === 0) return;
    yield work;
  }
}

function* hashHistoryInSteps(
  hash: RollingHash,
  history: HistoryView,
  compactRevision: number,
): Steps<void> {
  for (let left = history.size, after: PastRecord | null = null; left > 0;) {
    let work = 0;
    history.scan(after, (past) => {
      // Compacted records are skipped: they are unreadable, and only wait for the sweep.
      if (past.endRevision > compactRevision) {
        hash.addBytes(past.record.bytes);
        hash.addInteger(past.endRevision);
      }
      after = past;
      left--;
      work += 1 + workUnitsForBytes(past.record.sizeBytes);
      return work < WORK_UNITS_PER_STEP;
    });
    if (work === 0) return;
    yield work;
  }
}

function* hashLeasesInSteps(hash: RollingHash, leases: LeaseReader): Steps<void> {
  const writer = new ByteWriter();
  for (let left = leases.size, after = 0; left > 0; left -= WORK_UNITS_PER_STEP) {
    for (const id of leases.ids(after, WORK_UNITS_PER_STEP)) {
      writeLease(writer, leases.get(id)!);
      after = id;
      yield hashAndClearWriter(hash, writer);
    }
  }
}

function* hashAuthInSteps(hash: RollingHash, items: readonly AuthChange[]): Steps<void> {
  const writer = new ByteWriter();
  for (const item of items) {
    writeAuthChange(writer, item);
    yield hashAndClearWriter(hash, writer);
  }
}

/** Hashes the bytes in a writer and clears it. Returns the amount of work, for the step to yield. */
function hashAndClearWriter(hash: RollingHash, writer: ByteWriter): number {
  const bytes = writer.peek(0);
  hash.addBytes(bytes);
  writer.clear();
  return 1 + workUnitsForBytes(bytes.length);
}
