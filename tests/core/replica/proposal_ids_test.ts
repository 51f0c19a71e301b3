import { assertEquals } from "@std/assert";
import type { Entry, LogIndex, Term } from "@raftkv/core/raft";
import { APPLIED_VERSION } from "../../../core/versions.ts";
import { line } from "../../support/core/journal_machine.ts";
import { ReplicaHarness, type ReplicaHarnessOptions } from "../../support/core/replica_harness.ts";

const FORWARDED = { sender: 77, requestId: 1 };
const IDS = [FORWARDED, { sender: 0, requestId: 0 }];
const NONE = [undefined, undefined];

/** A leader that has appended a forwarded write and one of its own client. Only n2 reads ids. */
function leading(options: ReplicaHarnessOptions, version?: number): ReplicaHarness {
  const harness = new ReplicaHarness({ readsProposalIds: (peer) => peer === "n2", ...options });
  if (version !== undefined) Object.assign(harness.machine, { [APPLIED_VERSION]: version });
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

// [P-12]
Deno.test("appends and repair responses include proposal ids only for peers that support them", () => {
  const harness = leading({}, 5);
  assertEquals([idsOf(sentTo(harness, "n2")), idsOf(sentTo(harness, "n3"))], [IDS, NONE]);
  const positions = harness.replica.inspect(2).entries.map(({ index, term }) => ({ index, term }));
  harness.sent = [];
  for (const peer of ["n2", "n3"]) {
    harness.receive(peer, { type: "entries_request", positions, snapshot: null });
  }
  assertEquals([idsOf(sentTo(harness, "n2")), idsOf(sentTo(harness, "n3"))], [IDS, NONE]);
});

// [P-12]
Deno.test("proposal ids are written to disk from cluster version 5 on, and never with a custom state machine", () => {
  const written = [undefined, 4, 5].map((version) => idsOf(leading({}, version).written));
  assertEquals(written, [NONE, NONE, IDS]);
});

// [P-12]
Deno.test("a restarted node whose log has proposal ids keeps writing them before it reapplies the cluster version", () => {
  const position = { index: 1 as LogIndex, term: 3 as Term };
  const entry: Entry = { ...position, kind: "command", timeMs: 0, payload: line("x") };
  const stored = [{ ...entry, proposal: FORWARDED }];
  assertEquals(idsOf(leading({ term: 3, stored }, 1).written), IDS);
});
