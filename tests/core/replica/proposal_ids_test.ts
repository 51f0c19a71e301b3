import { assertEquals } from "@std/assert";
import type { Entry } from "@raftkv/core/raft";
import { line } from "../../support/core/journal_machine.ts";
import { ReplicaHarness } from "../../support/core/replica_harness.ts";

const FORWARDED = { sender: 77, requestId: 1 };
const IDS = [FORWARDED, { sender: 0, requestId: 0 }];

/** A leader that has appended a forwarded write and one of its own client. */
function leading(): ReplicaHarness {
  const harness = new ReplicaHarness();
  const { term } = harness.lead().replica;
  const payload = line("a");
  harness.receive("n2", { type: "forward_request", ...FORWARDED, term, isTraced: false, payload });
  harness.propose("b");
  return harness;
}

const idsOf = (entries: readonly Entry[]) => entries.slice(-2).map(({ proposal }) => proposal);

function sentTo({ sent }: ReplicaHarness, peer: string): readonly Entry[] {
  return sent.flatMap(({ to, message }) =>
    to === peer && "entries" in message ? message.entries : []
  );
}

// [P-10]
Deno.test("the disk, appends and repair responses get the proposal id of each entry", () => {
  const harness = leading();
  assertEquals([idsOf(harness.written), idsOf(sentTo(harness, "n3"))], [IDS, IDS]);
  const positions = harness.replica.inspect(2).entries.map(({ index, term }) => ({ index, term }));
  harness.sent = [];
  harness.receive("n3", { type: "entries_request", positions, snapshot: null });
  assertEquals(idsOf(sentTo(harness, "n3")), IDS);
});
