// The checks of whole nodes refuse what they are there to find.

import { assertEquals } from "@std/assert";
import { configurationOf, type NodeId, type NodeStatus } from "@raftkv/core/raft";
import { checkRestored } from "../../../sim/nodes/checks/agreement.ts";
import { BACKUPS, BackupShelf } from "../../../sim/nodes/checks/backup_shelf.ts";
import { Ledger } from "../../../sim/nodes/clients/ledger.ts";
import { Registers } from "../../../sim/nodes/clients/registers.ts";
import type { Entry } from "../../../sim/nodes/clients/store_client.ts";
import { type Rule, RULES } from "../../../sim/nodes/rules.ts";
import { Store } from "../../../sim/nodes/site/store.ts";
import { Drive } from "../../../sim/nodes/world/drive.ts";
import { World } from "../../../sim/nodes/world/world.ts";

function assertBreaks(rule: Rule | null, act: (world: World) => void): void {
  const world = new World(1);
  act(world);
  assertEquals(world.violation?.invariant ?? null, rule === null ? null : RULES[rule]);
}

const STORED: Entry = { key: "k0", value: 0, version: 1, revision: 5 };

/** Judges one write, and whatever `tell` adds, against a final state. */
function judged(end: number | "unknown" | "not_applied", keys: Entry[], tell = (_: Ledger) => {}) {
  return (world: World) => {
    const ledger = new Ledger(world, "k");
    ledger.begin("a client", "keys").end = end;
    tell(ledger);
    ledger.judge({ keys, deno_kv: [] });
  };
}

Deno.test("the ledger accepts true outcomes", () => {
  assertBreaks(null, judged(5, [STORED]));
  assertBreaks(null, judged("not_applied", []));
  for (const keys of [[], [STORED]]) assertBreaks(null, judged("unknown", keys));
});

Deno.test("the ledger finds a write that is lost, moved, repeated or stored after a refusal", () => {
  assertBreaks("acknowledged", judged(5, []));
  assertBreaks("acknowledged", judged(4, [STORED]));
  assertBreaks("exactlyOnce", judged("unknown", [{ ...STORED, version: 2 }]));
  assertBreaks("phantom", judged("not_applied", [STORED]));
});

Deno.test("the ledger finds a write that is gone or moved after a read, and a key without a write", () => {
  const afterRead = (keys: Entry[]) => (world: World) => {
    const ledger = new Ledger(world, "k");
    ledger.begin("a client", "keys").readRevision = STORED.revision;
    ledger.judge({ keys, deno_kv: [] });
  };
  assertBreaks(null, afterRead([STORED]));
  assertBreaks("fresh", afterRead([]));
  assertBreaks("fresh", afterRead([{ ...STORED, revision: 6 }]));
  assertBreaks("phantom", judged(5, [STORED, { ...STORED, key: "k1" }]));
});

Deno.test("the ledger finds a count or an event that its revision does not explain", () => {
  const count = { by: "a client", revision: 5, count: 0 };
  assertBreaks("serializable", judged(5, [STORED], ({ counts }) => counts.push(count)));
  const watch = { by: "a client", startRevision: 5, events: [STORED], progress: [] };
  assertBreaks("watch", judged(5, [STORED], ({ watches }) => watches.push(watch)));
  const progress = [{ revision: STORED.revision, count: 0 }];
  const early = { ...watch, startRevision: 0, events: [], progress };
  assertBreaks("watch", judged(5, [STORED], ({ watches }) => watches.push(early)));
});

Deno.test("a register finds a read of a value that was overwritten before it", () => {
  assertBreaks("serializable", (world) => {
    const registers = new Registers(world);
    const [first] = [1, 2].map(() => {
      const { value, end } = registers.begin("r", { client: "a", isWrite: true });
      end({ kind: "answered", answer: value });
      return value;
    });
    registers.begin("r", { client: "b", isWrite: false }).end({ kind: "answered", answer: first! });
    registers.judge();
  });
});

Deno.test("a restored store must have the entries up to its revision, and no later one", () => {
  const later = { ...STORED, key: "k1", revision: 6 };
  const restored = (keys: Entry[]) => (world: World) =>
    checkRestored(world, {
      before: { keys: [STORED, later], deno_kv: [] },
      after: { keys, deno_kv: [] },
      revision: 5,
    });
  assertBreaks(null, restored([STORED]));
  assertBreaks("backup", restored([]));
  assertBreaks("backup", restored([STORED, later]));
});

const votersOf = (...ids: string[]) =>
  configurationOf(ids.map((id) => ({ id: id as NodeId, url: id })));
const FOLLOWER = { id: "a", role: "follower", term: 1, revision: 1 } as NodeStatus;

Deno.test("a term may have only one leader", () => {
  const lead = (secondTerm: number) => (world: World) => {
    const configuration = votersOf("a", "b", "c");
    const store = new Store(world, configuration);
    for (const [id, term] of [["a", 1], ["b", secondTerm]]) {
      const status = { ...FOLLOWER, id, role: "leader", term } as NodeStatus;
      store.observe(status, { index: 0, isCommitted: true, configuration });
    }
  };
  assertBreaks(null, lead(2));
  assertBreaks("oneLeader", lead(1));
});

Deno.test("a voter may leave only if the operator has given it up", () => {
  const replace = (dismissed: string) => (world: World) => {
    const store = new Store(world, votersOf("a", "b", "c"));
    store.dismissed.add(dismissed as NodeId);
    store.observe(FOLLOWER, {
      index: 9,
      isCommitted: true,
      configuration: votersOf("a", "b", "d"),
    });
  };
  assertBreaks(null, replace("c"));
  assertBreaks("place", replace("b"));
});

Deno.test("a majority must be one in every configuration that a log may still commit", () => {
  const store = new Store(new World(1), votersOf("a", "b", "c"));
  const isQuorum = (...ids: string[]) => store.configurations.isQuorum(ids as NodeId[]);
  store.observe(FOLLOWER, { index: 9, isCommitted: false, configuration: votersOf("a", "b", "d") });
  assertEquals([isQuorum("a", "c"), isQuorum("a", "b")], [false, true]);
  store.observe(FOLLOWER, { index: 9, isCommitted: true, configuration: votersOf("a", "b", "c") });
  assertEquals(isQuorum("a", "c"), true);
});

Deno.test("a store awaits one directory for each voter, and none for a stranger", () => {
  const configuration = votersOf("a", "b");
  const store = new Store(new World(1), configuration);
  store.observe(FOLLOWER, { index: 0, isCommitted: true, configuration });
  const awaited = ["a", "b", "c"].map((id) => store.awaits({ id: id as NodeId, url: id }));
  assertEquals(awaited, [false, true, false]);
});

/** Returns a shelf, and the means to save and delete backups as a node does. */
function shelfIn(world: World) {
  const drive = new Drive(world.diceFor("disk"), 0);
  const shelf = new BackupShelf(world, { name: "m1", drive, store: () => "a store" });
  const nameOf = (revision: number) => `raftkv-time-${revision}-ids.backup`;
  return {
    shelf,
    nameOf,
    save(revision: number) {
      const name = nameOf(revision);
      drive.files.writeFile(BACKUPS, { name, bytes: new Uint8Array(2) });
      drive.onNamed(name);
      shelf.onSaved(name);
    },
    remove(revision: number) {
      drive.files.removeFile(BACKUPS, nameOf(revision));
      drive.onRemoved(nameOf(revision));
    },
  };
}

Deno.test("a backup with writes that its store has lost may not rotate", () => {
  const rotate = (setBackTo: number) => (world: World) => {
    const { shelf, save, remove } = shelfIn(world);
    save(5);
    shelf.keepAfter("a store", setBackTo);
    save(9);
    remove(5);
  };
  assertBreaks(null, rotate(5));
  assertBreaks("lastCopy", rotate(4));
});

Deno.test("a node must report its only backup as damaged before it saves the next", () => {
  const report = (revision: number) => (world: World) => {
    const { shelf, nameOf, save } = shelfIn(world);
    save(5);
    shelf.maybeDamageLast();
    shelf.maybeTakeReport(nameOf(revision));
    save(9);
  };
  assertBreaks(null, report(5));
  assertBreaks("lastBackup", report(4));
});
