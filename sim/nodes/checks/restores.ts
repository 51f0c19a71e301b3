// Follows a restore by `--restore`, from the moment at which the operator sets it until a store serves.
//
// I60: The restored store begins with a state that the old store once had.
//
// I105: A restore begins one store, and none while a node of the old store runs.
//
// I106: A restore deletes no log or snapshot of the old store.
//
// A violation:
// 1. A and B both wait with the same backups.
// 2. Each takes itself for the one that restores.
// 3. Two stores begin, which breaks I105.
//
// Exceptions:
// - Only files that were synced are compared, since a power cut may change the others.

import { bytesEqual } from "@raftkv/core/bytes";
import type { ReplicaLoopParts } from "@raftkv/server";
import type { AppliedState, IdentifiedMachine } from "../site/applied_states.ts";
import { DATA_DIRECTORY, type Machine } from "../site/machine.ts";
import { Store } from "../site/store.ts";
import type { CheckedSite } from "../site/targets.ts";

type RestoringSite = CheckedSite & { restore: RestoreChecker | null };

/** Checks the nodes that start with `--restore`, and makes theirs the current store of the site. */
export class RestoreChecker {
  /** The state of the old store with which the new one has begun; null until then. */
  state: AppliedState | null = null;
  readonly #site: RestoringSite;
  readonly #storeId: string;
  /** The contents of the old files of each machine, by their names. */
  readonly #files = new Map<Machine, ReadonlyMap<string, Uint8Array>>();
  #clusterId: string | null = null;

  /** @param storeId The store that is restored. */
  constructor(site: RestoringSite, storeId: string) {
    this.#site = site;
    this.#storeId = storeId;
    site.restore = this;
  }

  /** Records the files of a stopped machine that is about to get the setting. */
  admit(machine: Machine): void {
    const { files } = machine.drive;
    const unsynced = files.unsyncedNames(DATA_DIRECTORY);
    const kept = machine.drive.read(DATA_DIRECTORY).filter(({ name }) =>
      /^(?:wal-.*|snapshot-\d+\.bin)$/.test(name) && !unsynced.includes(name)
    );
    this.#files.set(machine, new Map(kept.map(({ name, bytes }) => [name, bytes])));
    machine.forgetData(0);
  }

  /** Called with each node that starts, before the site decides whether it is a stray. */
  onStarted(machine: Machine, parts: ReplicaLoopParts): void {
    const site = this.#site;
    const { name, run } = machine;
    if (!this.#files.has(machine)) return;
    if (this.#clusterId === null) this.#begin(machine, parts);
    if (run!.clusterId === this.#clusterId) return;
    site.world.fail("oneRestore", `${name} runs ${run!.clusterId} beside ${this.#clusterId}`);
  }

  /** Checks that all old files are still there, and ends the checks. */
  end(): void {
    const { world } = this.#site;
    this.#site.restore = null;
    for (const [{ name, drive }, before] of this.#files) {
      const now = drive.read(DATA_DIRECTORY);
      for (const [file, bytes] of before) {
        const isKept = now.some((each) =>
          each.name.startsWith(file) && bytesEqual(each.bytes, bytes)
        );
        if (isKept) world.hit("a restore moves old files aside");
        else world.fail("keptFiles", `${name} has deleted or changed ${file}`);
      }
    }
  }

  #begin({ name, run }: Machine, { machine, replica }: ReplicaLoopParts): void {
    const site = this.#site;
    const { world } = site;
    const rival = site.members.values().find((each) => each.run !== run && each.run?.node);
    if (rival !== undefined) {
      world.fail("oneRestore", `${name} begins a store while ${rival.name} runs the old one`);
    }
    this.#clusterId = run!.clusterId;
    const { stateHash } = machine as unknown as IdentifiedMachine;
    this.state = site.states.of(this.#storeId).findLast(({ hash }) => hash === stateHash) ?? null;
    if (this.state === null) {
      world.fail("backup", `${name} restores a state that ${this.#storeId} never had`);
    }
    site.store = new Store(world, replica.configuration);
  }
}
