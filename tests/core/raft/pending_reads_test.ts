import { assertEquals } from "@std/assert";
import type { LogIndex } from "@raftkv/core/raft";
import { PendingReads } from "../../../core/raft/reads/pending_reads.ts";

const at = (index: number) => index as LogIndex;

//
Deno.test("all reads of a round get the commit index from when the round started", () => {
  const reads = new PendingReads<string>();
  reads.add("a");
  reads.add("b");
  reads.startRound(at(7));
  assertEquals(reads.endRound(), [
    { token: "a", index: at(7), proof: "quorum" },
    { token: "b", index: at(7), proof: "quorum" },
  ]);
  assertEquals([reads.isOpen, reads.hasWaiting], [false, false]);
});

//
Deno.test("a read never joins a round that has started", () => {
  const reads = new PendingReads<string>();
  reads.add("a");
  reads.startRound(at(7));
  reads.add("late");
  assertEquals(reads.endRound().map(({ token }) => token), ["a"]);
  assertEquals(reads.hasWaiting, true);
});

//
Deno.test("read round numbers increase, and the number is 0 while no round is open", () => {
  const reads = new PendingReads<string>();
  const rounds = [reads.round];
  for (const token of ["a", "b"]) {
    reads.add(token);
    reads.startRound(at(7));
    rounds.push(reads.round);
    reads.endRound();
    rounds.push(reads.round);
  }
  assertEquals<number[]>(rounds, [0, 1, 0, 2, 0]);
  assertEquals(reads.endRound(), []);
});

//
Deno.test("abandon() returns all unconfirmed reads exactly once", () => {
  const reads = new PendingReads<string>();
  reads.add("a");
  reads.startRound(at(7));
  reads.add("b");
  assertEquals(reads.abandon(), ["a", "b"]);
  assertEquals(reads.abandon(), []);
});
