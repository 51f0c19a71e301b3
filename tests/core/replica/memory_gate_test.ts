// The commands that a leader holds back or refuses for lack of memory.

import { assertEquals } from "@std/assert";
import type { Admission, MemoryLimit } from "@raftkv/core/replica";
import { line } from "../../support/core/journal_machine.ts";
import { ReplicaHarness } from "../../support/core/replica_harness.ts";

/** A leader of three. Each byte of a command takes one of its 10. */
function leaderWith(store: { usedBytes: number }): ReplicaHarness {
  const harness = new ReplicaHarness({
    reporting: { stateVersion: 10, quotaBytes: 10 },
  });
  const admit = ({ length }: Uint8Array, { quotaBytes, pendingBytes }: MemoryLimit): Admission => {
    if (length === 0 || store.usedBytes + pendingBytes < quotaBytes) return length;
    return store.usedBytes < quotaBytes ? "wait" : "refuse";
  };
  Object.assign(harness.machine, { admit });
  return harness.elect();
}

Deno.test("a leader queues commands in order while in-flight commands might exceed the memory quota", () => {
  const store = { usedBytes: 0 };
  const harness = leaderWith(store).acknowledge();
  const before = harness.lastIndex;
  const requests = ["0123456789", "more", ""].map((text) => harness.propose(text));
  assertEquals(harness.wait(100).lastIndex, before + 1);
  store.usedBytes = 10;
  harness.acknowledge().drain().acknowledge();
  assertEquals(requests.map((id) => harness.end(id)), ["applied", "quota_exceeded", "applied"]);
});

Deno.test("a new leader returns quota_exceeded only after it has applied the entries of earlier terms", () => {
  const harness = leaderWith({ usedBytes: 10 });
  const request = harness.propose("copy");
  assertEquals(harness.wait(100).end(request), null);
  assertEquals(harness.acknowledge().drain().end(request), "quota_exceeded");
});

Deno.test("a forwarded command beyond the memory quota gets quota_exceeded", () => {
  const harness = leaderWith({ usedBytes: 10 }).acknowledge();
  const request = {
    sender: 1,
    requestId: 1,
    term: harness.replica.term,
    isTraced: false,
    payload: line("grow"),
  };
  harness.receive("n2", { type: "forward_request", ...request });
  assertEquals(
    harness.take("forward_response").map(({ end }) => end.kind === "failed" && end.reason),
    ["quota_exceeded"],
  );
});
