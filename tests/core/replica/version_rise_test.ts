// How a leader raises a state from before the oldest running version.

import { assertEquals } from "@std/assert";
import type { LeaderTime } from "@raftkv/core/replica";
import { APPLIED_VERSION } from "../../../core/versions.ts";
import { line } from "../../support/core/journal_machine.ts";
import { entries } from "../../support/harness/raft_messages.ts";
import { ReplicaHarness, type ReplicaHarnessOptions } from "../../support/core/replica_harness.ts";

/** A replica of three whose state has version 10 until it applies a line such as "version 11". */
function outdated(options?: ReplicaHarnessOptions): ReplicaHarness {
  const harness = new ReplicaHarness(options);
  const version = () =>
    Number(harness.machine.lines.findLast((text) => text.startsWith("version "))?.slice(8) ?? 10);
  Object.defineProperty(harness.machine, APPLIED_VERSION, { get: version });
  Object.assign(harness.machine, {
    maintenance: ({ stateVersion = 0 }: LeaderTime) =>
      stateVersion > version() ? line(`version ${stateVersion}`) : null,
  });
  return harness;
}

function commandsOf({ written }: ReplicaHarness): string[] {
  return written.filter(({ kind }) => kind === "command")
    .map(({ payload }) => new TextDecoder().decode(payload));
}

/** Lets the leader commit and apply all that it has to propose. */
function settle(harness: ReplicaHarness): void {
  for (let rounds = 0; rounds < 4; rounds++) harness.acknowledge().wait(100);
}

// [P-12]
Deno.test("a leader holds its own clients' and forwarded commands until it has applied version 11", () => {
  const harness = outdated().elect();
  const own = harness.propose("own", 60_000);
  const forwarded = { sender: 7, requestId: 1, term: harness.replica.term, isTraced: false };
  harness.receive("n2", { type: "forward_request", ...forwarded, payload: line("forwarded") });
  harness.wait(100);
  assertEquals([commandsOf(harness), harness.end(own)], [["version 11"], null]);
  settle(harness);
  assertEquals(harness.machine.lines, ["version 11", "own", "forwarded"]);
  assertEquals(harness.end(own), "applied");
});

// [P-12]
Deno.test("a held command fails without an entry if the rise does not commit by its deadline", () => {
  const harness = outdated().elect();
  const request = harness.propose("late", 300);
  assertEquals([harness.wait(400).end(request), commandsOf(harness)], ["overloaded", [
    "version 11",
  ]]);
});

// [P-12]
Deno.test("uncommitted entries of an earlier term are applied before the rise", () => {
  const stored = entries(0, [1]).map((entry) => ({ ...entry, payload: line("old") }));
  const harness = outdated({ term: 1, stored }).elect();
  harness.propose("new", 60_000);
  settle(harness);
  assertEquals(harness.machine.lines, ["old", "version 11", "new"]);
});

// [P-12]
Deno.test("the rise to version 11 waits for no report, and that to a later version for all", () => {
  const harness = outdated({ reporting: { stateVersion: 12 } }).elect();
  const report = (peer: string) => {
    const { message } = harness.sent.findLast(({ to, message }) =>
      to === peer && message.type === "report_request"
    )!;
    const { requestId } = message as { requestId: number };
    const facts = { timeMs: 0, stateVersion: 12, quotaBytes: 0 };
    settle(harness.receive(peer, { type: "report_response", requestId, ...facts }));
  };
  settle(harness);
  assertEquals(harness.machine.lines, ["version 11"]);
  report("n2");
  assertEquals(harness.machine.lines, ["version 11"]);
  report("n3");
  assertEquals(harness.machine.lines, ["version 11", "version 12"]);
});
