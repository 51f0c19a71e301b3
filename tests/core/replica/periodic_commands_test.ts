import { assertEquals } from "@std/assert";
import type { Term } from "@raftkv/core/raft";
import { MaintenanceCommandProposer } from "../../../core/replica/requests/maintenance_command_proposer.ts";
import { JournalMachine, line } from "../../support/core/journal_machine.ts";
import { ReplicaHarness } from "../../support/core/replica_harness.ts";

const HEARTBEAT_MS = 100;

/** A machine that always has something to do, and the commands that were proposed for it. */
function busy() {
  const machine = Object.assign(new JournalMachine(), { maintenance: () => line("due") });
  const node = { heartbeatDueMs: HEARTBEAT_MS };
  const maintenance = new MaintenanceCommandProposer(machine, { node, random: () => 0 });
  const proposals = { isOwnPending: false, proposed: 0, addOwn: () => void proposals.proposed++ };
  const flush = (monotonicMs: number) => {
    if (monotonicMs >= node.heartbeatDueMs) node.heartbeatDueMs = monotonicMs + HEARTBEAT_MS;
    maintenance.flush(proposals, { term: 1 as Term, now: { monotonicMs, wallMs: 0 } });
  };
  return { maintenance, proposals, flush };
}

Deno.test("while a maintenance command is pending, the leader wakes once per heartbeat instead of busy-looping", () => {
  const { maintenance, proposals, flush } = busy();
  flush(0);
  proposals.isOwnPending = true;
  for (let wakings = 0; wakings < 20; wakings++) {
    const nowMs = maintenance.dueMs;
    flush(nowMs);
    assertEquals(maintenance.dueMs, nowMs + HEARTBEAT_MS);
  }
  assertEquals(proposals.proposed, 1);
});

Deno.test("wake() between two heartbeats keeps the next maintenance check aligned with the heartbeat", () => {
  const { maintenance, flush } = busy();
  flush(0);
  maintenance.wake();
  flush(30);
  assertEquals(maintenance.dueMs, HEARTBEAT_MS);
});

Deno.test("the next maintenance command is proposed as soon as the previous one finishes", () => {
  const { proposals, flush } = busy();
  flush(0);
  proposals.isOwnPending = true;
  flush(10);
  proposals.isOwnPending = false;
  flush(11);
  assertEquals(proposals.proposed, 2);
});

Deno.test("a single member proposes the second command of its term without a timer, however slowly it applies", () => {
  for (const isBusy of [false, true]) {
    const harness = Object.assign(new ReplicaHarness({ size: 1 }), { isBusy });
    const { machine } = harness;
    const due = ["first", "second"];
    const maintenance = () => due.slice(machine.lines.length).map(line)[0] ?? null;
    Object.assign(machine, { maintenance });
    harness.step({ kind: "tick" });
    while (harness.hasMore) harness.drain();
    assertEquals(machine.lines, due);
  }
});
