// Chooses how slow each disk and link is in a run of `run.ts`, and applies that slowness. The core
// is a majority of the machines, or all of them, and stays within the limits of docs/guarantees.md.
// The other machines may be far slower, hang or die.

import { BUCKET_FAULT_NAME, BUCKET_FEATURE, type OptionalRunFeature } from "../plan.ts";
import type { Machine } from "../site/machine.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import { HUNG_READS } from "../world/drive.ts";

/** The kinds of slowness and faults that the plan of a run may enable. */
export const SLOWNESS_FEATURES: readonly OptionalRunFeature[] = [
  { name: "slow-disks", what: "syncs in the core take up to 1.5 s", share: 0.75 },
  { name: "equal-disks", what: "all disks of the core are equally slow", share: 0.5 },
  { name: "slow-reads", what: "reads take as long as the syncs of their disk", share: 0.5 },
  { name: "slow-links", what: "round trips in the core take up to 300 ms", share: 0.5 },
  {
    name: "slow-dns",
    what: "each lookup of a node takes 5 s, from its first start on",
    share: 0.2,
  },
  { name: "lost-disk", what: "a member loses its data at the beginning, and heals", share: 0.15 },
  { name: "hung-disk", what: "a disk outside the core hangs", share: 0.4 },
  { name: "hung-reads", what: "the reads of some files outside the core hang", share: 0.3 },
  { name: "bad-disk", what: "syncs outside the core take up to 20 s", share: 0.3 },
  { name: "bad-link", what: "round trips outside the core take up to 4 s", share: 0.2 },
  { name: "dead-node", what: "a node outside the core is killed, or loses power", share: 0.35 },
  {
    name: "overload",
    what: "in the end, one program floods the nodes with writes",
    share: 0.04,
  },
  BUCKET_FEATURE,
  { name: BUCKET_FAULT_NAME, what: "the bucket is slow, fails or hangs all the time", share: 0.7 },
];

const MINORITY_FAULTS = ["hung-disk", "hung-reads", "bad-disk", "bad-link", "dead-node"] as const;

/**
 * The fault of a machine outside the core, the majority whose slowness stays within the promised
 * limits.
 */
type MinorityFault = typeof MINORITY_FAULTS[number];

/**
 * The highest mean duration of a sync on the machines that must keep serving (the core). A single
 * sync takes up to 1.5 times the mean.
 */
const MAJORITY_MEAN_SYNC_MS_MAX = 1_000;

/**
 * The highest mean duration of a sync in a run without `slow-disks`, except on a disk with the
 * fault `bad-disk` or `hung-disk`. Such a run has small log segments, and starting a segment takes
 * several syncs.
 */
const FAST_DISK_MEAN_SYNC_MS_MAX = 60;

/**
 * The longest one-way delay on the link of a machine that must keep serving. A round trip has four
 * such delays, since it crosses the links of both machines twice.
 */
const MAJORITY_LINK_DELAY_MS_MAX = 70;

/**
 * Chooses and applies the lasting slowness of each disk and link in one run. `core` is the majority
 * that stays within the promised limits, and must keep serving.
 */
export class SlownessInjector {
  readonly core: readonly Machine[];
  readonly #minorityFaults = new Map<Machine, MinorityFault>();
  readonly #site: VirtualCluster;

  /**
   * Chooses the core, and a fault for each other machine. The leader is left out of the core more
   * often than the others.
   */
  constructor(site: VirtualCluster) {
    this.#site = site;
    const prng = site.world.prngFor("core");
    const fates = MINORITY_FAULTS.filter((fate) => site.plan.faults.includes(fate));
    const machines = prng.shuffled(site.members);
    if (prng.chance(0.4)) {
      machines.sort((a, b) => Number(a === site.leader) - Number(b === site.leader));
    }
    this.core = fates.length === 0
      ? machines
      : machines.slice(0, Math.floor(machines.length / 2) + 1);
    for (const machine of machines.slice(this.core.length)) {
      this.#minorityFaults.set(machine, prng.pick(fates)!);
    }
  }

  /** Returns the machines with this fault. */
  machinesWith(fate: MinorityFault): readonly Machine[] {
    return [...this.#minorityFaults.keys()].filter((machine) =>
      this.#minorityFaults.get(machine) === fate
    );
  }

  /** Slows the machines down. */
  begin(): void {
    const { world, network, plan: { faults } } = this.#site;
    const prng = world.prngFor("slowness");
    const upTo = (most: number) =>
      prng.chance(0.5) ? prng.between(0.7 * most, most) : prng.logUniform(1, most);
    const syncMsMax = faults.includes("slow-disks")
      ? MAJORITY_MEAN_SYNC_MS_MAX
      : FAST_DISK_MEAN_SYNC_MS_MAX;
    const equalMs = faults.includes("equal-disks") ? upTo(syncMsMax) : null;
    for (const machine of this.#site.members) {
      const { name, drive, address } = machine;
      const fate = this.#minorityFaults.get(machine);
      drive.syncMs = equalMs ?? upTo(syncMsMax);
      network.delaysMs.set(
        address,
        faults.includes("slow-links") ? upTo(MAJORITY_LINK_DELAY_MS_MAX) : 0,
      );
      if (fate === "bad-disk") drive.syncMs = prng.logUniform(MAJORITY_MEAN_SYNC_MS_MAX, 13_000);
      if (fate === "bad-link") {
        network.delaysMs.set(address, prng.logUniform(MAJORITY_LINK_DELAY_MS_MAX, 2_000));
      }
      if (faults.includes("slow-reads")) drive.readMs = drive.syncMs;
      if (fate === "hung-reads") drive.hungReads = prng.pick(HUNG_READS)!;
      if (fate === "hung-disk") drive[prng.pick(["syncMs", "extraMs"] as const)!] = Infinity;
      if (fate === "dead-node") machine[prng.pick(["kill", "cutPower"] as const)!]();
      const [syncMs, delayMs] = [drive.syncMs, network.delaysMs.get(address)!].map(Math.round);
      world.note(`slowness: ${name} ${fate ?? "core"}, sync ${syncMs} ms, link ${delayMs} ms`);
    }
  }

  /**
   * Ends all faults, and waits for the slow syncs that are still in progress. A leader whose
   * last slow sync outlasts those of its followers rightly steps down.
   */
  async end(): Promise<void> {
    const syncsMs = Array.from(this.#site.members, ({ drive }) => drive.syncMs)
      .filter(Number.isFinite);
    this.#site.calm();
    await this.#site.world.sleep(1.5 * Math.max(0, ...syncsMs));
  }
}
