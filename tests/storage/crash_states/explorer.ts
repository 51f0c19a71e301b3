// Crashes random workloads at every operation, recovers every disk that the crash may leave, and
// crashes some of the recoveries again.
//
// Checks of each disk, by the names of the invariants:
// - *I31* the log recovered holds all that was promised and nothing that was not written, without a
//   gap; *I32* so do term and vote, which belong to the same moment as the log.
// - *I33* a sync that fails is a crash before that sync: nothing follows it (failing_disk_test.ts), and
//   nothing that the next start finds rests on it.
// - *I34* of a call refused for a full disk no trace is recovered.
// - *I35* the directory opens, its newest snapshot is the promised one, and the log reaches it;
//   nothing in it reads as rot, which recovery would get over.
// - *I36* it opens as the node that wrote it, as no other, and in one process at a time.
//
// Some disks are set back: an older copy of the directory is put over the newer one. It is refused, or
// gives a log, a term and a vote that the node once held.

import { assert, assertEquals, assertRejects } from "@std/assert";
import type { Storage } from "@raftkv/core";
import { pcg32, type Random } from "@raftkv/core/random";
import type { DurableState, NodeId } from "@raftkv/core/raft";
import {
  DirectoryInUseError,
  IdentityMismatchError,
  LostLogError,
  openStore,
} from "@raftkv/storage";
import { scanSegment } from "../../../storage/wal/segment_scan.ts";
import { entryOf } from "../../support/storage/fixtures.ts";
import {
  append,
  differenceFrom,
  differenceOfLogs,
  digestOfState,
  IDENTITY,
  type Model,
  openOn,
  PATH,
} from "../workload.ts";
import { UnsyncedDisk } from "./legal_disks.ts";
import { lifeOf } from "./workloads.ts";
import { type DiskView, RecordedDisk } from "./recorded_disk.ts";
import { recordLife } from "./recording.ts";

/** Result of an exploration. */
export interface Tally {
  /** Workloads crashed at each of their operations. */
  workloads: number;
  /** Pairs of a moment and a disk, each recovered and checked. */
  states: number;
  /** Of these, how many came of a crash in a recovery. */
  statesOfRecoveries: number;
}

/**
 * Explores workloads, the seeds counted up from `seed`, until `statesMin` disks have been recovered.
 *
 * @throws {AssertionError} if one is not recovered as it should be; the message says how to repeat it
 */
export async function explore(
  { seed, statesMin, onLife = () => {} }: {
    readonly seed: number;
    readonly statesMin: number;
    readonly onLife?: (tally: Readonly<Tally>) => void;
  },
): Promise<Tally> {
  const tally: Tally = { workloads: 0, states: 0, statesOfRecoveries: 0 };
  while (tally.states < statesMin) {
    await new Explorer(seed + tally.workloads, tally).run();
    tally.workloads++;
    onLife(tally);
  }
  return tally;
}

const EVENTS_PER_LIFE = 24;

/** Many segments, or blank room of so many sectors that whole batches tear in it. */
const SEGMENT_BYTES_MAX = [900, 900, 16_000];

/** Every so many disks the recovery itself is crashed, and another node tries to open the disk. */
const CLOSER_LOOK_EVERY = 64;

/**
 * At this share of the moments, the program is killed and the power fails in the recovery. At half of
 * them, a sync had failed.
 */
const KILLED_SHARE = 0.12;

/** At this share of the moments, an older copy of the directory is put over it. */
const SET_BACK_SHARE = 0.05;

/** The operations of a recovery and the batch after it. */
interface Continuation {
  readonly records: RecordedDisk["records"];
  /** The recovered state. */
  readonly found: Model;
  /** After how many records the store was open. */
  readonly openedAfter: number;
  /** The state including the batch. */
  readonly next: Model;
}

class Explorer {
  readonly #seed: number;
  readonly #random: Random;
  readonly #tally: Tally;
  #where = "";

  constructor(seed: number, tally: Tally) {
    this.#seed = seed;
    this.#random = pcg32(seed);
    this.#tally = tally;
  }

  async run(): Promise<void> {
    const recording = await recordLife(
      lifeOf(this.#random, EVENTS_PER_LIFE),
      SEGMENT_BYTES_MAX[this.#seed % SEGMENT_BYTES_MAX.length]!,
    );
    const disk = new UnsyncedDisk({ names: new Map(), contents: new Map() });
    const copies: DiskView[] = [];
    for (let count = 0; count <= recording.records.length; count++) {
      const record = recording.records[count - 1];
      if (record !== undefined) disk.apply(record);
      this.#where = `seed ${this.#seed}, after ${count} records (the last: ${record?.kind})`;
      await this.#crash(disk, recording.allowedAfter(count));
      copies.push(disk.view());
      if (this.#random() >= SET_BACK_SHARE) continue;
      const copy = copies[Math.floor(this.#random() * copies.length)]!;
      await this.#setBack(
        withCopy(disk.view(), copy),
        copies.flatMap((_, at) => {
          return recording.allowedAfter(at);
        }),
      );
    }
  }

  /** Opens a directory over which an older copy of it was put. */
  async #setBack(view: DiskView, held: readonly Model[]): Promise<void> {
    this.#tally.states++;
    try {
      const store = await openOn(new RecordedDisk(view));
      const { recovered } = store;
      await store.close();
      const hardState = JSON.stringify(recovered.hardState);
      assert(held.some((model) => differenceOfLogs(model, recovered) === null), "no log it had");
      assert(held.some((model) => JSON.stringify(model.hardState) === hardState), "no vote it had");
      await checkSnapshot(recovered);
    } catch (error) {
      if (error instanceof LostLogError) return;
      throw new Error(`Cannot set back: ${this.#where}`, { cause: error });
    }
  }

  async #crash(disk: UnsyncedDisk, allowed: readonly Model[]): Promise<void> {
    for (const view of disk.afterPowerCut(this.#random)) {
      await this.#recover(view, allowed);
      if (this.#tally.states % CLOSER_LOOK_EVERY > 0) continue;
      await this.#refuseOthers(view);
      await this.#refuseSecond(view);
      await this.#crashRecovery(new UnsyncedDisk(view), allowed);
    }
    // The program is killed while the machine keeps running. Recovery can read everything, but not
    // all is durable, and the last sync may have failed.
    const dice = this.#random();
    if (dice >= KILLED_SHARE) return;
    const killed = disk.clone();
    if (dice < KILLED_SHARE / 2) killed.failSyncs();
    await this.#crashRecovery(killed, allowed);
  }

  /** Recovers and goes on, and cuts the power after each operation of that. */
  async #crashRecovery(disk: UnsyncedDisk, allowed: readonly Model[]): Promise<void> {
    const { records, found, openedAfter, next } = await this.#goOn(disk.view(), allowed);
    for (let count = 0; count <= records.length; count++) {
      const record = records[count - 1];
      if (record !== undefined) disk.apply(record);
      // A recovered state must stay: the node may have acted on it.
      const promised = count < openedAfter
        ? allowed
        : count === openedAfter
        ? [found]
        : count < records.length
        ? [found, next]
        : [next];
      for (const again of disk.afterPowerCut(this.#random)) {
        this.#tally.statesOfRecoveries++;
        await this.#recover(again, promised);
      }
    }
  }

  /** Recovers and writes a batch, so large that it needs the next segment. */
  async #goOn(view: DiskView, allowed: readonly Model[]): Promise<Continuation> {
    const disk = new RecordedDisk(view);
    this.#checkNoRot(view);
    const { store, found } = await this.#open(disk, allowed);
    const openedAfter = disk.records.length;
    const { base, entries, hardState } = store.recovered;
    const last = entries.at(-1) ?? base;
    const entry = entryOf(last.index + 1, Math.max(last.term, hardState.term, 1));
    const step = append([{ ...entry, payload: new Uint8Array(800).fill(5) }]);
    await step.run(store);
    await store.close();
    return { records: disk.records, found, openedAfter, next: step.after(found) };
  }

  async #recover(view: DiskView, allowed: readonly Model[]): Promise<void> {
    this.#checkNoRot(view);
    const { store } = await this.#open(new RecordedDisk(view), allowed);
    await store.close();
  }

  /**
   * Checks that no file looks corrupt. Recovery would repair that and hide a fault of the store.
   */
  #checkNoRot({ names, contents }: DiskView): void {
    for (const [name, file] of names) {
      const reading = name.endsWith(".log") ? scanSegment(contents.get(file)!) : null;
      const isRotten = reading?.kind === "scanned" && reading.corruptRanges.length > 0;
      assert(!isRotten, `Read as rot: ${name} of ${this.#where}`);
    }
  }

  async #open(
    disk: RecordedDisk,
    allowed: readonly Model[],
  ): Promise<{ readonly store: Storage; readonly found: Model }> {
    this.#tally.states++;
    try {
      const store = await openOn(disk);
      const { recovered } = store;
      const found = allowed.find((model) => differenceFrom(model, recovered) === null);
      assert(found !== undefined, allowed.map((model) => differenceFrom(model, recovered)).join());
      await checkSnapshot(recovered);
      return { store, found };
    } catch (error) {
      throw new Error(`Cannot recover as promised: ${this.#where}`, { cause: error });
    }
  }

  /** A second process that opens the directory is refused, and changes nothing. */
  async #refuseSecond(view: DiskView): Promise<void> {
    const disk = new RecordedDisk(view);
    const store = await openOn(disk);
    const { length } = disk.records;
    await assertRejects(() => openOn(disk), DirectoryInUseError);
    assertEquals(disk.records.length, length);
    await store.close();
  }

  async #refuseOthers(view: DiskView): Promise<void> {
    const hasLog = [...view.names.keys()].some((name) => name.startsWith("wal-"));
    if (!hasLog) return;
    const other = { ...IDENTITY, nodeId: "n2" as NodeId, vfs: new RecordedDisk(view) };
    await assertRejects(() => openStore(PATH, other), IdentityMismatchError);
  }
}

/** The files of an older copy, and those of the directory that the copy does not have. */
function withCopy(directory: DiskView, copy: DiskView): DiskView {
  const files = new Map<string, Uint8Array>();
  for (const { contents, names } of [directory, copy]) {
    for (const [name, file] of names) files.set(name, contents.get(file)!);
  }
  return {
    names: new Map([...files.keys()].map((name, file) => [name, file])),
    contents: new Map([...files.values()].map((bytes, file) => [file, bytes])),
  };
}

async function checkSnapshot({ snapshot }: DurableState): Promise<void> {
  if (snapshot === null) return;
  assertEquals(snapshot.digest, await digestOfState(snapshot.last.index));
}
