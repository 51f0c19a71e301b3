// Backups: a truncated or changed one is refused, in pieces of any size.

import { assert, assertEquals, assertRejects, assertThrows } from "@std/assert";
import {
  configurationOf,
  type LogIndex,
  type NodeId,
  type SnapshotPoint,
  type Term,
} from "@raftkv/core/raft";
import {
  CorruptLogError,
  DirectoryInUseError,
  DirectoryUnusableError,
  openStore,
  UnsupportedFormatError,
} from "@raftkv/storage";
import {
  BackupDamagedError,
  type BackupHeader,
  BackupReader,
  encodeBackup,
} from "@raftkv/storage/backup";
import { MemoryVfs } from "@raftkv/storage/memory";
import { createDataDirectory } from "@raftkv/storage/create";
import {
  batchOf,
  entriesOf,
  fakeSnapshotBytes,
  slicesOf,
  withFormatVersion,
} from "../support/storage/fixtures.ts";

const members = ["n1", "n2", "n3"].map((id) => ({ id: id as NodeId, url: `http://${id}:8001` }));
const POINT: SnapshotPoint = {
  last: { index: 70 as LogIndex, term: 3 as Term },
  configuration: configurationOf(members),
};
const HEADER: BackupHeader = {
  identity: { clusterId: "c1", nodeId: "n2" as NodeId },
  takenAtMs: 1_700_000_000_000,
  revision: 61,
  point: POINT,
};
const STATE = fakeSnapshotBytes(1).subarray(0, 900);

function joined(pieces: Iterable<Uint8Array>): Uint8Array {
  return Uint8Array.from([...pieces].flatMap((piece) => [...piece]));
}

const WHOLE = joined(encodeBackup(HEADER, slicesOf(STATE, 300)));

function read(bytes: Uint8Array, sliceBytes = 100) {
  const parts: Uint8Array[] = [];
  const reader = new BackupReader("b", (part) => parts.push(part.slice()));
  for (const slice of slicesOf(bytes, sliceBytes)) reader.push(slice);
  return { summary: reader.finish(), state: joined(parts) };
}

Deno.test("a backup round-trips through BackupReader in chunks of any size", () => {
  for (const sliceBytes of [1, 2, 7, 64, 5_000]) {
    const { summary, state } = read(WHOLE, sliceBytes);
    assertEquals(summary.header, HEADER);
    assertEquals(summary.sizeBytes, STATE.length);
    assertEquals(summary.digest, WHOLE.subarray(-32).toHex());
    assertEquals(state, STATE);
  }
  assertEquals(read(joined(encodeBackup(HEADER, []))).state, new Uint8Array());
});

Deno.test("BackupReader rejects a truncated backup and a backup with trailing bytes", () => {
  for (let size = 0; size < WHOLE.length; size++) {
    assertThrows(() => read(WHOLE.subarray(0, size)), BackupDamagedError);
  }
  const longer = new Uint8Array(WHOLE.length + 1);
  longer.set(WHOLE);
  assertThrows(() => read(longer), BackupDamagedError, "Unexpected data after its end");
});

Deno.test("a backup with any bit changed is refused", () => {
  for (let at = 0; at < WHOLE.length; at++) {
    for (const bit of [1, 128]) {
      const bytes = WHOLE.slice();
      bytes[at]! ^= bit;
      assertThrows(() => read(bytes), BackupDamagedError);
    }
  }
});

Deno.test("BackupReader rejects a file with the wrong magic bytes or a newer format version", () => {
  assertThrows(
    () => read(new TextEncoder().encode('{"key": "a"}\n')),
    BackupDamagedError,
    'Cannot read backup "b" at byte 0: File is of another kind',
  );
  const newer = withFormatVersion(9, WHOLE);
  assertThrows(() => read(newer), UnsupportedFormatError, "Its format is 9");
});

Deno.test("createDataDirectory writes a directory that opens with the given snapshot and an empty log", async () => {
  const planted = await Promise.all(["n1", "n3"].map(async (id) => {
    const vfs = new MemoryVfs();
    const identity = { clusterId: "new", nodeId: id as NodeId };
    const meta = await createDataDirectory("d", {
      identity,
      point: POINT,
      slices: slicesOf(STATE),
      vfs,
    });
    vfs.crash();
    const store = await openStore("d", { ...identity, vfs });
    assertEquals(store.recovered, {
      hardState: { term: 3 as Term, votedFor: null },
      snapshot: meta,
      base: POINT.last,
      entries: [],
    });
    assertEquals(await store.readSnapshot(POINT.last.index, 0, 10_000), STATE);
    await store.append(batchOf(entriesOf(4, { first: 71, last: 75 })));
    vfs.crash();
    const again = await openStore("d", { ...identity, vfs });
    assertEquals(again.recovered.entries.length, 5);
    return meta;
  }));
  assertEquals(planted[0], planted[1]);
});

Deno.test("createDataDirectory rejects a directory that is locked or not empty", async () => {
  const identity = { clusterId: "new", nodeId: "n1" as NodeId };
  const vfs = new MemoryVfs();
  const planting = { identity, point: POINT, slices: slicesOf(STATE), vfs };
  const store = await openStore("d", { ...identity, vfs });
  await assertRejects(() => createDataDirectory("d", planting), DirectoryInUseError);
  await store.close();
  const before = vfs.fileNames("d");
  await assertRejects(
    () => createDataDirectory("d", planting),
    DirectoryUnusableError,
    "It is not empty",
  );
  assertEquals(vfs.fileNames("d"), before);
});

Deno.test("a crash in createDataDirectory never leaves a directory that opens while ignoring its snapshot file", async () => {
  const identity = { clusterId: "new", nodeId: "n1" as NodeId };
  for (let crashAt = 1; crashAt < 40; crashAt++) {
    const vfs = new MemoryVfs();
    let operations = 0;
    vfs.beforeOperation = () => {
      if (++operations === crashAt) vfs.crash();
    };
    const planting = { identity, point: POINT, slices: slicesOf(STATE), vfs };
    const done = await createDataDirectory("d", planting).then(() => true, () => false);
    vfs.beforeOperation = () => {};
    if (done) return assert(crashAt > 5);
    const hasState = vfs.fileNames("d").some((name) => name.startsWith("snapshot-"));
    const opened = await openStore("d", { ...identity, vfs }).catch((error: unknown) => error);
    if (opened instanceof Error) assert(opened instanceof CorruptLogError, `${opened}`);
    else {
      const { recovered } = opened as Awaited<ReturnType<typeof openStore>>;
      // Before the snapshot has its name, the directory does not belong to the new cluster.
      assertEquals(recovered.snapshot !== null, hasState);
    }
  }
  throw new Error("It never came to an end");
});

Deno.test("createDataDirectory can be retried in the same directory after its snapshot source throws", async () => {
  const vfs = new MemoryVfs();
  const identity = { clusterId: "new", nodeId: "n1" as NodeId };
  function* broken(): Generator<Uint8Array> {
    yield STATE;
    throw new BackupDamagedError({ file: "b", offsetBytes: 9, reason: "It ends early" });
  }
  await assertRejects(
    () => createDataDirectory("d", { identity, point: POINT, slices: broken(), vfs }),
    BackupDamagedError,
  );
  await createDataDirectory("d", { identity, point: POINT, slices: slicesOf(STATE), vfs });
});
