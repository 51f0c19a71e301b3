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
import { KvView, type ViewCursor } from "./mvcc/store_view.ts";
import { readerOfView, type WithView } from "../replica/state_view.ts";
import { RollingHash } from "./records/rolling_hash.ts";
import { type KvState, tableBytesOf } from "./state.ts";

/**
 * Takes a view of the state, and returns a generator that hashes it in small steps. Entries may be
 * applied between the steps.
 */
export function hashContents(state: KvState): WithView<Steps<string>> {
  const { revision, compactRevision } = state;
  const view = new KvView(state, tableBytesOf(state));
  const hash = new RollingHash();
  hash.addInteger(revision);
  hash.addInteger(compactRevision);
  const sections = [
    visitInSteps(view.recordCursor(), (record) => {
      hash.addBytes(record.bytes);
      return record.sizeBytes;
    }),
    visitInSteps(view.historyCursor(), ({ record, endRevision }) => {
      // Compacted records are skipped: they are unreadable, and only wait for the sweep.
      if (endRevision > compactRevision) {
        hash.addBytes(record.bytes);
        hash.addInteger(endRevision);
      }
      return record.sizeBytes;
    }),
    hashLeasesInSteps(hash, state.leases.view()),
    hashAuthInSteps(hash, state.auth.capture()),
  ];
  return readerOfView(view, combineSectionsIntoHash(hash, sections));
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

/** Visits all items of a cursor. `visit` returns the size of each. */
function* visitInSteps<Item>(cursor: ViewCursor<Item>, visit: (item: Item) => number): Steps<void> {
  while (!cursor.isDone) {
    let work = 0;
    cursor.advance((item) => (work += 1 + workUnitsForBytes(visit(item))) < WORK_UNITS_PER_STEP);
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
