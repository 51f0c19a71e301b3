// A process that writes to a store until it is ended, and says on standard output what was promised:
// `holds N` once, when the store is open, `acked N` after each batch, `full` when the disk is, and
// `failed REASON` before it ends because the store has.
//
// Its failpoints are the operations of the file system: `--die before|after:KIND:NUMBER` ends it with
// SIGKILL around the so-manieth operation of a kind. The store itself knows nothing of that.

import { assertEquals } from "@std/assert";
import { parseArgs } from "@std/cli/parse-args";
import { type Storage, StorageFullError } from "@raftkv/core";
import { openStore, type Vfs } from "@raftkv/storage";
import { denoVfs } from "../../../storage/vfs/deno_vfs.ts";
import {
  batchOf,
  entriesOf,
  fakeSnapshotBytes,
  hardStateOf,
  slicesOf,
  snapshotPointOf,
} from "../../support/storage/fixtures.ts";
import { IDENTITY } from "../workload.ts";
import { dyingVfs, parseDeath } from "./dying_vfs.ts";

const flags = parseArgs(Deno.args, { string: ["die"] });
const death = flags.die === undefined ? null : parseDeath(flags.die);
const vfs: Vfs = death === null ? denoVfs : dyingVfs(denoVfs, death);

const store = await openStore(String(flags._[0]), { ...IDENTITY, vfs, segmentBytesMax: 4_000 });
await write(store);

/** Appends batches continuously, with occasional snapshots and compactions. */
async function write(store: Storage): Promise<void> {
  const { base, entries } = store.recovered;
  assertEquals(entries, entriesOf(1, { first: base.index + 1, last: base.index + entries.length }));
  let last = base.index + entries.length;
  say(`holds ${last}`);
  for (let round = 1;; round++) {
    const next = last + 1 + round % 5;
    const batch = batchOf(entriesOf(1, { first: last + 1, last: next }), hardStateOf(1, "n1"));
    if (!await attempt(() => store.append(batch))) continue;
    last = next;
    say(`acked ${last}`);
    if (round % 9 > 0) continue;
    const saved = await attempt(() =>
      store.saveSnapshot(snapshotPointOf(last, 1), slicesOf(fakeSnapshotBytes(last)))
    );
    if (saved) await attempt(() => store.compact(batch.entries[0]!.index));
  }
}

/** Runs a call; returns false if the disk is full. */
async function attempt(work: () => Promise<unknown>): Promise<boolean> {
  try {
    await work();
    return true;
  } catch (error) {
    if (!(error instanceof StorageFullError)) {
      say(`failed ${(error as Error).message}`);
      Deno.exit(1);
    }
    say("full");
    await new Promise((resolve) => setTimeout(resolve, 5));
    return false;
  }
}

/** Writes a line synchronously, so that it is in the pipe even if the process is killed next. */
function say(line: string): void {
  Deno.stdout.writeSync(new TextEncoder().encode(`${line}\n`));
}
