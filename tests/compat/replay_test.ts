// The logs of earlier releases, applied by today's state machine. The backup of each golden set has the
// state that its release computed, with the hash of all results.

import { assert, assertEquals, assertGreater } from "@std/assert";
import { openStore, readIdentity } from "@raftkv/storage";
import { BackupReader } from "@raftkv/storage/backup";
import { KvStateMachine } from "@raftkv/core/kv";
import { joined, restored, snapshotBytes } from "../core/kv/apply.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { GoldenArchive } from "../support/harness/golden_archive.ts";
import { GOLDEN_SETS } from "./golden_set.ts";

for (const name of GOLDEN_SETS) {
  Deno.test(`${name}: replaying an earlier release's log gives the recorded state, with or without a snapshot`, async () => {
    using directory = new TemporaryDirectory();
    const set = new GoldenArchive(name);
    const dataDir = `${directory.path}/n2`;
    await set.unpack("n2", dataDir);
    const slices: Uint8Array[] = [];
    const reader = new BackupReader("backup", (slice) => slices.push(slice));
    reader.push(set.bytes("backup")!);
    const { last } = reader.finish().header.point;

    const store = await openStore(dataDir, (await readIdentity(dataDir))!);
    const { snapshot, entries } = store.recovered;
    assert(snapshot !== null);
    const saved = await store.readSnapshot(snapshot.last.index, 0, snapshot.sizeBytes);
    await store.close();
    assertGreater(last.index, snapshot.last.index);

    const starts = [[new KvStateMachine(), 0], [restored(saved!), snapshot.last.index]] as const;
    for (const [machine, after] of starts) {
      for (const entry of entries) {
        const isDue = entry.index > after && entry.index <= last.index;
        if (isDue && entry.kind === "command") machine.apply(entry);
      }
      assertEquals(machine.stateHash, restored(joined(slices)).stateHash);
      assert(snapshotBytes(machine).toHex() === joined(slices).toHex(), "The snapshots differ");
    }
  });
}
