// The checks of whole nodes refuse what they are there to find.

import { assertEquals } from "@std/assert";
import { configurationOf, type NodeId, type NodeStatus } from "@raftkv/core/raft";
import { checkRestoredEntriesMatch } from "../../../sim/nodes/checks/agreement.ts";
import { BACKUP_DIRECTORY, BackupRetentionChecker } from "../../../sim/nodes/checks/backups.ts";
import type { Entry } from "../../../sim/nodes/clients/store_client.ts";
import { INVARIANT_NAMES, type InvariantKey } from "../../../sim/nodes/rules.ts";
import { Store } from "../../../sim/nodes/site/store.ts";
import { Drive } from "../../../sim/nodes/world/drive.ts";
import { World } from "../../../sim/nodes/world/world.ts";

function assertBreaks(rule: InvariantKey | null, act: (world: World) => void): void {
  const world = new World(1);
  act(world);
  assertEquals(world.violation?.invariant ?? null, rule === null ? null : INVARIANT_NAMES[rule]);
}

const STORED: Entry = { key: "k0", value: 0, version: 1, revision: 5 };

Deno.test("checkRestoredEntriesMatch requires exactly the keys written up to the backup's revision", () => {
  const later = { ...STORED, key: "k1", revision: 6 };
  const restored = (keys: Entry[]) => (world: World) =>
    checkRestoredEntriesMatch(world, {
      before: [STORED, later],
      after: keys,
      revision: 5,
    });
  assertBreaks(null, restored([STORED]));
  assertBreaks("backup", restored([]));
  assertBreaks("backup", restored([STORED, later]));
});

const votersOf = (...ids: string[]) =>
  configurationOf(ids.map((id) => ({ id: id as NodeId, url: id })));
const FOLLOWER = { id: "a", role: "follower", term: 1, revision: 1 } as NodeStatus;

Deno.test("the simulator's checker flags two leaders in one term", () => {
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

Deno.test("the simulator's checker flags the removal of a voter that the operator did not dismiss", () => {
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

Deno.test("the checker's isQuorum requires a majority in every configuration that may still commit", () => {
  const store = new Store(new World(1), votersOf("a", "b", "c"));
  const isQuorum = (...ids: string[]) => store.configurations.isQuorum(ids as NodeId[]);
  store.observe(FOLLOWER, { index: 9, isCommitted: false, configuration: votersOf("a", "b", "d") });
  assertEquals([isQuorum("a", "c"), isQuorum("a", "b")], [false, true]);
  store.observe(FOLLOWER, { index: 9, isCommitted: true, configuration: votersOf("a", "b", "c") });
  assertEquals(isQuorum("a", "c"), true);
});

Deno.test("the checker's Store.awaits is true only for a voter that has not been observed yet", () => {
  const configuration = votersOf("a", "b");
  const store = new Store(new World(1), configuration);
  store.observe(FOLLOWER, { index: 0, isCommitted: true, configuration });
  const awaited = ["a", "b", "c"].map((id) => store.awaits({ id: id as NodeId, url: id }));
  assertEquals(awaited, [false, true, false]);
});

/** Returns a shelf, and the means to save and delete backups as a node does. */
function shelfIn(world: World) {
  const drive = new Drive(world.prngFor("disk"), 0);
  const shelf = new BackupRetentionChecker(world, { name: "m1", drive, store: () => "a store" });
  const nameOf = (revision: number) => `raftkv-time-${revision}-ids.backup`;
  return {
    shelf,
    nameOf,
    save(revision: number) {
      const name = nameOf(revision);
      drive.files.writeFile(BACKUP_DIRECTORY, { name, bytes: new Uint8Array(2) });
      drive.onNamed(name);
      shelf.onSaved(name);
    },
    remove(revision: number) {
      drive.files.removeFile(BACKUP_DIRECTORY, nameOf(revision));
      drive.onRemoved(nameOf(revision));
    },
  };
}

Deno.test("BackupRetentionChecker flags the deletion of a backup that holds writes the store has since lost", () => {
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

Deno.test("BackupRetentionChecker flags a node that saves a new backup without reporting that its only one is damaged", () => {
  const report = (revision: number) => (world: World) => {
    const { shelf, nameOf, save } = shelfIn(world);
    save(5);
    shelf.maybeCorruptLast();
    shelf.maybeTakeReport(nameOf(revision));
    save(9);
  };
  assertBreaks(null, report(5));
  assertBreaks("lastBackup", report(4));
});
