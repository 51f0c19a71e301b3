// The moment from which a node refuses older releases.

import { assertEquals } from "@std/assert";
import { encodeCommand, KvStateMachine } from "@raftkv/core/kv";
import { type NodeId, POSITION_ZERO } from "@raftkv/core/raft";
import type { StateMachine } from "@raftkv/core/replica";
import { ClusterVersionGate } from "../../../server/node/version_gate.ts";
import { batchOf, entryOf } from "../../../storage/testing/fixtures.ts";
import { JournalMachine } from "../../support/core/journal_machine.ts";

type Ready = Parameters<ClusterVersionGate["onReady"]>[0];

const ENTRY = { ...entryOf(1, 1), payload: encodeCommand({ kind: "set_version", version: 3 }) };
const NOTHING: Ready = { persist: null, sendNow: [] };
const WRITTEN: Ready = { ...NOTHING, persist: batchOf([ENTRY]) };
const RAISED = ["store 3", "links 4"];

function effectsOf(ready: Ready, machine: StateMachine<unknown> = new KvStateMachine()): string[] {
  const effects: string[] = [];
  const store = { raiseStateVersion: (version: number) => effects.push(`store ${version}`) };
  const gate: ClusterVersionGate = new ClusterVersionGate(
    { store, machine },
    () => effects.push(`links ${gate.peerVersionMin}`),
  );
  gate.onReady(ready);
  return effects;
}

Deno.test("ClusterVersionGate raises the minimum versions when a set_version entry is about to be written or sent, or is applied", () => {
  assertEquals(effectsOf(WRITTEN), RAISED);
  const message = {
    type: "append_request" as const,
    term: ENTRY.term,
    previous: POSITION_ZERO,
    entries: [ENTRY],
    leaderCommit: POSITION_ZERO.index,
  };
  assertEquals(effectsOf({ ...NOTHING, sendNow: [{ to: "n2" as NodeId, message }] }), RAISED);
  const machine = new KvStateMachine();
  machine.apply(ENTRY);
  assertEquals(effectsOf(NOTHING, machine), RAISED);
});

Deno.test("ClusterVersionGate ignores other commands, and set_version bytes meant for a custom machine", () => {
  const payload = encodeCommand({ kind: "maintain", compactRevision: 3 });
  assertEquals(effectsOf({ ...NOTHING, persist: batchOf([{ ...ENTRY, payload }]) }), []);
  assertEquals(effectsOf(WRITTEN, new JournalMachine()), []);
});

Deno.test("ClusterVersionGate derives the minimum peer version from the stored state version before the log is applied", () => {
  for (const [stateVersion, peerVersion] of [[3, 4], [4, 5], [5, 6]] as const) {
    const parts = { store: { stateVersion }, machine: new KvStateMachine() };
    assertEquals(new ClusterVersionGate(parts, () => {}).peerVersionMin, peerVersion);
  }
});
