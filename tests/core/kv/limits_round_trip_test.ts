import { assertEquals, assertLess, assertThrows } from "@std/assert";
import { DecodeError } from "@raftkv/core/codec";
import { STATE_VERSIONS } from "@raftkv/core/kv";
import { FRAME_TARGET_BYTES, REPLY_BYTES_MAX } from "../../../core/kv/snapshot/frame_bounds.ts";
import { captureSnapshotFrames } from "../../../core/kv/snapshot/snapshot.ts";
import { emptyState } from "../../../core/kv/state.ts";
import { joined, put, restored, snapshotBytes } from "./apply.ts";
import {
  cacheLargestReplies,
  checkCombinedLimits,
  checkLimit,
  LIMIT_NAMES,
  Subject,
} from "./at_the_limits.ts";
import { heavy } from "../../support/heavy.ts";

for (const name of LIMIT_NAMES) {
  const version = STATE_VERSIONS.latest;
  Deno.test(`a version ${version} store refuses only commands above the limit on ${name}, and its snapshot still restores`, () => {
    checkLimit(name, version);
  });
}

Deno.test(
  "states built from random combinations of limit-sized commands restore from their snapshots",
  heavy,
  async () => {
    await checkCombinedLimits({ seed: 1, numRuns: 6 });
  },
);

Deno.test("a snapshot frame holds at most one of a session's large cached replies", heavy, () => {
  const store = new Subject(STATE_VERSIONS.latest);
  cacheLargestReplies(store, 3);
  assertLess(store.restart(), FRAME_TARGET_BYTES + REPLY_BYTES_MAX);
});

Deno.test("a snapshot splits a long history's revision timestamps into normal-sized frames", () => {
  const marks = Array.from({ length: 50_000 }, (_, at) => ({ revision: at, timeMs: at * 60_000 }));
  const state = { ...emptyState(), version: STATE_VERSIONS.latest, resumeFloor: 1, marks };
  const frames = [...captureSnapshotFrames(state)];
  for (const { length } of frames) assertLess(length, FRAME_TARGET_BYTES + 16);
  assertEquals(snapshotBytes(restored(joined(frames))), joined(frames));
});

Deno.test("the snapshot verifier and restorer reject each flipped bit with the same error", () => {
  const store = new Subject(STATE_VERSIONS.latest);
  for (const once of [{ session: store.session, sequence: 2 }, { idempotencyKey: "k" }]) {
    store.apply({ kind: "commit", once, operations: [{ ...put("a", "1"), ttlMs: 5 }] });
  }
  const { machine } = store;
  const bytes = snapshotBytes(machine);
  for (let bit = 0; bit < bytes.length * 8; bit++) {
    const [verified, loaded] = [machine.verifier(), machine.restorer()].map((reader) =>
      assertThrows(() => {
        reader.push(bytes.with(bit >>> 3, bytes[bit >>> 3]! ^ 1 << (bit & 7)));
        reader.finish();
      }, DecodeError).message
    );
    assertEquals(verified, loaded);
  }
});
