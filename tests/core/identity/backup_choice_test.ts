import { assertEquals } from "@std/assert";
import {
  backupGroupsForRollback,
  backupsOfPreviousStore,
  storeToRestoreIfOnlyOne,
} from "@raftkv/core/identity";

/** Returns a store with one backup, from `REVISION-CLUSTER` or `REVISION-CLUSTER-STORE`. */
function storeOf(name: string) {
  const [revision, clusterId, storeId = null] = name.split("-");
  const latest = { revision: Number(revision), clusterId, storeId };
  return { name, latest, backups: [latest] };
}

Deno.test("storeToRestoreIfOnlyOne picks a store only if all backups come from a single store", () => {
  assertEquals(storeToRestoreIfOnlyOne([storeOf("9-c-a")])?.name, "9-c-a");
  for (const other of ["2-c-b", "1000000009-d-b", "5-c"]) {
    assertEquals(storeToRestoreIfOnlyOne(["9-c-a", other].map(storeOf)), null, other);
  }
});

Deno.test("a rollback uses the running store's backups, or else those of the only other store", () => {
  const rows: readonly (readonly [running: string, found: string, read: string])[] = [
    ["9-c-a", "9-c-a 20-c-b", "9-c-a"],
    ["9-c-a", "5-c 9-c-a", "5-c 9-c-a"],
    ["9-c-a", "20-c 9-c-a", "9-c-a"],
    ["9-c-a", "5-c 2-c 9-c-a", "9-c-a"],
    ["9-c-a", "5-d 9-c-a", "9-c-a"],
    ["9-c-a", "5-d-b", "5-d-b"],
    ["9-c-a", "2-d 5-d-b", "2-d 5-d-b"],
    ["9-c-a", "5-c-b 7-c-e", ""],
    ["9-c", "5-c 7-c-b", "5-c"],
    ["9-c", "5-c 2-c", ""],
  ];
  for (const [running, found, read] of rows) {
    const stores = found.split(" ").map(storeOf);
    for (const order of [stores, stores.toReversed()]) {
      const chosen = backupGroupsForRollback(order, storeOf(running).latest);
      assertEquals(chosen.map(({ name }) => name).join(" "), read, found);
    }
  }
});

Deno.test("backupsOfPreviousStore returns the only store whose backups ended before the running store began", () => {
  const taken = (storeId: string, times: { sinceMs: number; takenAtMs: number }) => {
    const latest = { revision: 9, clusterId: "c", storeId, ...times };
    return { latest, backups: [latest] };
  };
  const first = taken("a", { sinceMs: 10, takenAtMs: 20 });
  const second = taken("b", { sinceMs: 30, takenAtMs: 40 });
  const running = taken("c", { sinceMs: 50, takenAtMs: 90 });
  const accidental = taken("d", { sinceMs: 60, takenAtMs: 70 });
  assertEquals(backupsOfPreviousStore([running], [second, running, accidental]), [second]);
  assertEquals(backupsOfPreviousStore([running], [running, accidental]), []);
  assertEquals(backupsOfPreviousStore([running], [first, second, running]), []);
});
