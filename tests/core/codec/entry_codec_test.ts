import { assertEquals, assertThrows } from "@std/assert";
import {
  ByteReader,
  ByteWriter,
  decodeConfiguration,
  DecodeError,
  encodeConfiguration,
  readEntry,
  readHardState,
  readSnapshotChunk,
  readSnapshotMeta,
  writeEntry,
  writeHardState,
  writeSnapshotChunk,
  writeSnapshotMeta,
} from "@raftkv/core/codec";
import type { HardState, Member, NodeId, Term } from "@raftkv/core/raft";
import { pcg32 } from "../../../core/random.ts";
import { Draw } from "./random_message.ts";

Deno.test("log entries, hard state and snapshot metadata round-trip through their encoding", () => {
  const draw = new Draw(pcg32(11));
  for (let i = 0; i < 500; i++) {
    for (const entry of draw.entriesAfter(draw.position())) {
      assertEquals(readEntry(written((writer) => writeEntry(writer, entry))), entry);
    }
    const hardState: HardState = {
      term: Math.max(1, draw.integer()) as Term,
      votedFor: draw.flag() ? draw.id() : null,
    };
    assertEquals(readHardState(written((writer) => writeHardState(writer, hardState))), hardState);
    const { meta } = draw.chunk();
    assertEquals(readSnapshotMeta(written((writer) => writeSnapshotMeta(writer, meta))), meta);
  }
});

Deno.test("a cluster configuration round-trips, and truncated or extended bytes are rejected", () => {
  const draw = new Draw(pcg32(12));
  for (let i = 0; i < 100; i++) {
    const configuration = draw.configuration();
    const bytes = encodeConfiguration(configuration);
    assertEquals(decodeConfiguration(bytes), configuration);
    for (let size = 0; size < bytes.length; size++) {
      assertThrows(() => decodeConfiguration(bytes.subarray(0, size)), DecodeError);
    }
    assertThrows(() => decodeConfiguration(Uint8Array.of(...bytes, 0)), DecodeError);
  }
});

Deno.test("an entry's proposal id is encoded after its payload and flagged in its kind byte", () => {
  const bytes = Uint8Array.of(130, 7, 3, 0, 1, 9, 5, 6);
  const entry = readEntry(new ByteReader(bytes));
  assertEquals([entry.kind, entry.payload], ["command", Uint8Array.of(9)]);
  assertEquals(entry.proposal, { sender: 5, requestId: 6 });
  assertEquals(written((writer) => writeEntry(writer, entry)).raw(bytes.length), bytes);
  for (const other of [bytes.subarray(0, -1), Uint8Array.of(129, 7, 3, 0, 0, 5, 6)]) {
    assertThrows(() => readEntry(new ByteReader(other)), DecodeError);
  }
});

Deno.test("readEntry rejects all-zero bytes", () => {
  assertThrows(() => readEntry(new ByteReader(new Uint8Array(100))), DecodeError);
});

Deno.test("readEntry rejects index 0, term 0, a no-op with a payload and an unknown kind", () => {
  for (const bytes of [[2, 0, 1, 0, 0], [2, 1, 0, 0, 0], [1, 1, 1, 0, 1, 9], [4, 1, 1, 0, 0]]) {
    assertThrows(() => readEntry(new ByteReader(Uint8Array.from(bytes))), DecodeError);
  }
});

Deno.test("a snapshot's chunk that is empty or passes the snapshot's end is refused", () => {
  const { meta } = new Draw(pcg32(13)).chunk();
  const chunkOf = (offsetBytes: number, sizeBytes: number) => {
    const chunk = {
      meta: { ...meta, sizeBytes: 10 },
      offsetBytes,
      data: new Uint8Array(sizeBytes),
    };
    return written((writer) => writeSnapshotChunk(writer, chunk));
  };
  assertEquals(readSnapshotChunk(chunkOf(4, 6)).offsetBytes, 4);
  for (const [offsetBytes, sizeBytes] of [[4, 7], [10, 1], [4, 0], [10, 0]]) {
    assertThrows(() => readSnapshotChunk(chunkOf(offsetBytes!, sizeBytes!)), DecodeError);
  }
});

Deno.test("readHardState rejects a vote in term zero", () => {
  assertThrows(() => readHardState(new ByteReader(Uint8Array.of(0, 1, 97))), DecodeError);
});

Deno.test("a configuration with a voter that is no member, or members out of order, is not encoded", () => {
  const a: Member = { id: "a" as NodeId, url: "http://a" };
  const b: Member = { id: "b" as NodeId, url: "http://b" };
  const none = { votersOutgoing: [], learners: [], candidates: [] };
  assertThrows(
    () => encodeConfiguration({ members: [a], voters: [b.id], ...none }),
    RangeError,
  );
  for (const members of [[b, a], [a, a]]) {
    assertThrows(() => encodeConfiguration({ members, voters: [a.id], ...none }), RangeError);
  }
});

Deno.test("a configuration with members out of order, or with invalid roles, is not decoded", () => {
  const a = [1, 97, 1, 117];
  const b = [1, 98, 1, 117];
  assertEquals(decodeConfiguration(Uint8Array.of(1, 2, ...a, 1, ...b, 1)).voters.length, 2);
  for (
    const bytes of [
      [1, 2, ...b, 1, ...a, 1],
      [1, 2, ...a, 1, ...a, 1],
      [1, 1, ...a, 0],
      [1, 1, ...a, 8],
      [1, 1, ...a, 32, 1, 120],
      [1, 1, ...a, 64 + 1],
      [1, 1, ...a, 32 + 1],
      [1, 1, ...a, 5],
      [2, 1, ...a, 1],
      [1, 1, 0, 1, 117, 1],
    ]
  ) {
    assertThrows(() => decodeConfiguration(Uint8Array.from(bytes)), DecodeError);
  }
});

function written(write: (writer: ByteWriter) => void): ByteReader {
  const writer = new ByteWriter();
  write(writer);
  return new ByteReader(writer.finish());
}
