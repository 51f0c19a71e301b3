// The faults that `storm.ts` injects into machines and the network. A fault begins only while no
// check or procedure holds the cluster (`VirtualCluster.hold`). Most faults last for a random time,
// and then undo themselves.

import { plainClientOf } from "./clients/plain_client.ts";
import { USER_ADDRESSES } from "./clients/virtual_user.ts";
import { resultOrFailure } from "./operator/operator.ts";
import { BUCKET_FAULT_NAME, type OptionalRunFeature } from "./plan.ts";
import { DATA_DIRECTORY, type Machine } from "./site/machine.ts";
import type { VirtualCluster } from "./site/virtual_cluster.ts";
import { BUCKET_FAULT_KINDS } from "./world/bucket.ts";
import type { Prng } from "./world/prng.ts";
import { CAPACITY_BYTES, HUNG_READS, type OperationKind } from "./world/drive.ts";
import { DRIFT_MAX } from "./world/hardware_clock.ts";
import { HUNG_CHANGES, HungChange } from "./world/hung_change.ts";
import type { PartitionPredicate } from "./world/network.ts";
import { Process } from "./world/process.ts";
import { drawScratchFault } from "./world/scratch_faults.ts";
import { Socket } from "./world/socket.ts";

/** A kind of fault that a run can inject into the machines or the network. */
interface Fault extends OptionalRunFeature {
  /** Injects one fault, usually at the target machine. Resolves when its work is done. */
  cause(site: VirtualCluster, target: FaultTargetAndDuration): Promise<void>;
}

/** The random choices for one injection of a fault. */
interface FaultTargetAndDuration {
  readonly machine: Machine;
  readonly durationMs: number;
  readonly prng: Prng;
}

/** The longest time that a fault waits for the disk write or the response that triggers it. */
const FAULT_TRIGGER_WAIT_MS_MAX = 1_000;

/** The timeout of the request with which a fault makes a node save a snapshot. */
const SNAPSHOT_REQUEST_TIMEOUT_MS = 3_000;

/**
 * The capacity to which `damaged-backup` shrinks a disk, while `small-disk` leaves up to 2 MB more.
 * The value is the constant part of the space that the log and the snapshots may need
 * (`worstCaseDiskBytes` of the server), so a node keeps running but may have to skip its backups.
 */
const SMALL_DISK_CAPACITY_BYTES = 72 * 2 ** 20;

/**
 * The groups of disk operations that can fail. One `io-error` fault makes the operations of one
 * group fail.
 */
const FAILING_OPERATION_GROUPS: readonly (readonly OperationKind[])[] = [
  ["read"],
  ["write"],
  ["sync"],
  ["sync", "sync_directory"],
  ["create", "rename", "remove", "truncate", "sync_directory"],
];

const YEAR_MS = 365 * 86_400_000;

/** The kinds of faults that begin at random times during a fault phase. */
export const FAULTS: readonly Fault[] = [
  {
    name: "crash",
    what: "a node is killed, or its machine loses power",
    share: 0.7,
    async cause(site, { machine, durationMs, prng }) {
      if (prng.chance(0.5)) await site.whileArmed(waitForNextWrite(site, { machine, prng }));
      // The machine may have been retired during the wait. Cutting its power would then silence
      // another machine that has taken over its address.
      if (!site.machines.has(machine)) return;
      if (prng.chance(0.5)) machine.kill();
      else machine.cutPower();
      await site.startAfter(machine, durationMs);
    },
  },
  {
    name: "last-word",
    what: "a node is killed between a write and its next answer to a client",
    share: 0.5,
    async cause(site, { machine, durationMs }) {
      const process = machine.run?.process;
      await site.whileArmed(waitForNextDiskChange(site, machine));
      if (process === undefined) return;
      process.beforeSend = (to) => {
        const isToPeer = [...site.machines].some(({ address }) => address === to);
        if (site.isHeld || isToPeer) return true;
        process.beforeSend = () => false;
        site.world.queue.after(0, () => process.isAlive && machine.kill());
        site.world.spawn(() => site.startAfter(machine, durationMs));
        return false;
      };
      await site.whileArmed(site.world.sleep(FAULT_TRIGGER_WAIT_MS_MAX));
      process.beforeSend = () => true;
    },
  },
  {
    name: "blackout",
    what: "all machines lose power",
    share: 0.2,
    async cause(site, { prng }) {
      const machines = [...site.machines];
      for (const machine of machines) machine.cutPower();
      await Promise.all(machines.map((each) => site.startAfter(each, prng.logUniform(100, 4_000))));
    },
  },
  {
    name: "outage",
    what: "while all other nodes run, one stays down until a check of progress needs it",
    share: 0.7,
    cause(site, { machine }) {
      // A check that a majority serves restarts the node if it chooses it. Such checks begin only
      // after all initial members have seen a leader, so an earlier outage would last for the whole
      // fault phase.
      if (site.isSetUp && [...site.members].every(({ run }) => run !== null)) machine.cutPower();
      return Promise.resolve();
    },
  },
  {
    name: "stop",
    what: "a node stops cleanly, and stays down for a while",
    share: 0.5,
    async cause(site, { machine, durationMs }) {
      await machine.stop();
      await site.startAfter(machine, durationMs);
    },
  },
  {
    name: "stop-saving",
    what: "a node stops cleanly while it saves a snapshot to a slow disk",
    share: 0.4,
    async cause(site, { machine, durationMs, prng }) {
      const { run, drive } = machine;
      if (run === null) return;
      const extraMs = drive.extraMs = prng.logUniform(5, 100);
      const stopped = triggerSnapshotAndAwaitStart(site, { machine, prng }).then(async () => {
        // The state is small, so its snapshot takes few disk operations, and most of them only put
        // the finished file in place.
        await site.world.sleep(extraMs * prng.logUniform(0.01, 5));
        await site.untilReleased();
        if (machine.run === run) await machine.stop();
      });
      await site.endAfter(site.whileArmed(stopped), () => drive.extraMs = 0);
      await site.startAfter(machine, durationMs / 4);
    },
  },
  {
    name: "pause",
    what: "a node stands still",
    share: 0.4,
    async cause(site, { machine, durationMs }) {
      const process = machine.run?.process;
      process?.pause(true);
      await site.endAfter(site.world.sleep(durationMs / 3), () => process?.pause(false));
    },
  },
  {
    name: "partition",
    what: "a machine, a group or a link is cut off, in one direction or both",
    share: 0.6,
    async cause(site, target) {
      const cut = drawPartition(site, target);
      site.network.cuts.add(cut);
      await site.world.sleep(target.durationMs);
      site.network.cuts.delete(cut);
    },
  },
  {
    name: "late-clients",
    what: "the requests of some clients, or the responses to them, are held up",
    share: 0.3,
    async cause({ world, network }, { durationMs, prng }) {
      const address = prng.pick(USER_ADDRESSES);
      const cut: PartitionPredicate = prng.chance(0.5)
        ? (from) => from === address
        : (_, to) => to === address;
      network.cuts.add(cut);
      await world.sleep(durationMs);
      network.cuts.delete(cut);
    },
  },
  {
    name: "reset",
    what: "connections of a node break, with what is on the way",
    share: 0.4,
    async cause(site, { machine, prng }) {
      await waitForNextWrite(site, { machine, prng });
      for (const resource of machine.run?.process.resources ?? []) {
        if (resource instanceof Socket && prng.chance(0.7)) resource.reset();
      }
    },
  },
  {
    name: "slow-network",
    what: "all packets are late",
    share: 0.3,
    async cause(site, { durationMs, prng }) {
      site.network.extraMsMax = prng.logUniform(5, 400);
      await site.endAfter(site.world.sleep(durationMs / 2), () => site.network.extraMsMax = 0);
    },
  },
  {
    name: "slow-link",
    what: "a machine has little bandwidth",
    share: 0.3,
    async cause(site, { machine: { address }, durationMs, prng }) {
      site.network.throttle(address, prng.logUniform(200_000, 5_000_000));
      await site.endAfter(site.world.sleep(durationMs), () => site.network.unthrottle(address));
    },
  },
  {
    name: "slow-disk",
    what: "a disk is slow, or hangs",
    share: 0.4,
    async cause(site, { machine, durationMs, prng }) {
      machine.drive.extraMs = prng.chance(0.3) ? Infinity : prng.logUniform(5, 200);
      await site.endAfter(site.world.sleep(durationMs / 2), () => machine.drive.extraMs = 0);
    },
  },
  {
    name: "slow-reads",
    what: "the reads of a disk, or of each one, are slow, or those of some files hang",
    share: 0.3,
    async cause(site, target) {
      const { durationMs, prng } = target;
      const drives = pickTargetOrAllMachines(site, target).map(({ drive }) => drive);
      for (const drive of drives) {
        if (prng.chance(0.6)) drive.hungReads = prng.pick(HUNG_READS)!;
        else drive.readMs = prng.logUniform(3, 1_000);
      }
      // A node gives up on a read only after five seconds.
      await site.endAfter(site.world.sleep(2 * durationMs), () => {
        for (const drive of drives) [drive.hungReads, drive.readMs] = [null, 0];
      });
    },
  },
  {
    name: "hung-change",
    what: "one operation on a data directory hangs, on one machine or on each",
    share: 0.3,
    async cause(site, target) {
      const drives = pickTargetOrAllMachines(site, target).map(({ drive }) => drive);
      const kind = target.prng.pick(HUNG_CHANGES)!;
      for (const drive of drives) drive.hungChange = new HungChange(kind, DATA_DIRECTORY);
      // A node acts only after five seconds.
      await site.endAfter(site.world.sleep(2 * target.durationMs), () => {
        for (const drive of drives) drive.hungChange = null;
      });
    },
  },
  {
    name: "slow-cpu",
    what: "a processor is so slow that all work runs in slices",
    share: 0.4,
    async cause(site, { machine, durationMs, prng }) {
      machine.slowDown(prng.logUniform(0.5, 3) / site.plan.workMs);
      await site.endAfter(site.world.sleep(durationMs), () => machine.slowDown(1));
    },
  },
  {
    name: "small-disk",
    what: "other files leave a disk about the room that the log may need",
    share: 0.3,
    async cause(site, { machine, durationMs, prng }) {
      machine.drive.files.capacityBytes = SMALL_DISK_CAPACITY_BYTES +
        prng.logUniform(10_000, 2_000_000);
      await site.endAfter(
        site.world.sleep(durationMs),
        () => machine.drive.files.capacityBytes = CAPACITY_BYTES,
      );
    },
  },
  {
    name: "full-disk",
    what: "other files fill a disk, or all disks",
    share: 0.3,
    async cause(site, target) {
      const { durationMs, prng } = target;
      const disks = pickTargetOrAllMachines(site, target).map(({ drive }) => drive.files);
      for (const files of disks) {
        files.capacityBytes = Math.max(
          0,
          files.usedBytes + Math.floor(prng.between(-12_000, 4_000)),
        );
        files.isQuota = prng.chance(0.5);
      }
      const duration = Promise.all([
        site.world.sleep(durationMs),
        sometimesRestartNode(site, target),
      ]);
      await site.endAfter(duration, () => {
        for (const files of disks) files.capacityBytes = CAPACITY_BYTES;
      });
    },
  },
  {
    name: "io-error",
    what: "reads, writes or syncs of a disk fail, now and then or always",
    share: 0.3,
    async cause(site, target) {
      const { machine, durationMs, prng } = target;
      const kinds = prng.pick(FAILING_OPERATION_GROUPS)!;
      const share = prng.pick([0.05, 0.3, 1])!;
      machine.drive.fails = (kind) => {
        const fails = kinds.includes(kind) && prng.chance(share);
        if (fails) site.world.note(`${machine.name} fails to ${kind}`);
        return fails;
      };
      const duration = Promise.all([
        site.world.sleep(durationMs / 2),
        sometimesRestartNode(site, target),
      ]);
      await site.endAfter(duration, () => {
        machine.drive.fails = null;
      });
    },
  },
  {
    name: "bad-scratch",
    what: "the scratch file of a node, or of each one, is damaged, fails or hangs",
    share: 0.3,
    async cause(site, target) {
      const drives = pickTargetOrAllMachines(site, target).map(({ drive }) => drive);
      for (const drive of drives) drive.scratchFault = drawScratchFault(target.prng);
      await site.endAfter(site.world.sleep(target.durationMs), () => {
        for (const drive of drives) drive.scratchFault = null;
      });
    },
  },
  {
    name: "bad-read",
    what: "old entries turn out damaged when a running node reads them back from its log",
    share: 0.3,
    async cause(site, target) {
      const { machine, durationMs, prng } = target;
      const share = prng.pick([0.3, 1])!;
      machine.drive.onLogRead = (bytes) => {
        // A start must not take them for a torn write, which the disk does not have.
        if ((machine.run?.node ?? null) === null || !prng.chance(share)) return;
        site.world.note(`${machine.name} reads a wrong bit`);
        bytes[Math.floor(prng.between(0, bytes.length))]! ^= 0x10;
      };
      const duration = Promise.all([
        site.world.sleep(durationMs),
        sometimesRestartNode(site, target),
      ]);
      await site.endAfter(duration, () => {
        machine.drive.onLogRead = null;
      });
    },
  },
  {
    name: "wrong-clock",
    what: "a clock, or each one, jumps by up to a year and drifts until it is corrected",
    share: 0.3,
    async cause(site, target) {
      const { durationMs, prng } = target;
      const machines = pickTargetOrAllMachines(site, target);
      site.driftsSinceMs = Math.min(site.driftsSinceMs, site.world.nowMs);
      for (const machine of machines) {
        const { name, clock } = machine;
        site.wrongClocks.add(machine);
        clock.aheadMs = prng.pick([1, -1])! * Math.round(prng.logUniform(1_000, YEAR_MS));
        clock.rate = 1 + prng.between(-DRIFT_MAX, DRIFT_MAX);
        site.world.note(`${name} is ${clock.aheadMs} ms ahead`);
      }
      const duration = Promise.all([
        site.world.sleep(durationMs),
        sometimesRestartNode(site, target),
      ]);
      await site.endAfter(duration, () => {
        for (const { clock } of machines) clock.correct();
      });
    },
  },
  {
    name: "damaged-backup",
    what: "the latest backup of a machine is damaged while it is off, and its disk is small after",
    share: 0.3,
    async cause(site, { machine, durationMs }) {
      if (!site.plan.hasBackups) return;
      machine.cutPower();
      if (machine.backups.maybeCorruptLast()) site.world.hit("the latest backup is damaged");
      machine.drive.files.capacityBytes = SMALL_DISK_CAPACITY_BYTES;
      const duration = site.startAfter(machine, durationMs / 4).then(() =>
        site.world.sleep(durationMs)
      );
      await site.endAfter(duration, () => machine.drive.files.capacityBytes = CAPACITY_BYTES);
    },
  },
  {
    name: BUCKET_FAULT_NAME,
    what: "the bucket is slow, fails, loses its responses or hangs, for one machine or for all",
    share: 0.85,
    async cause(site, { machine: { address }, durationMs, prng }) {
      const { faults } = site.bucket;
      const fault = {
        kind: prng.pick(BUCKET_FAULT_KINDS)!,
        share: prng.pick([0.2, 0.5, 1, 1])!,
        delayMsMax: prng.logUniform(100, 12_000),
        ...prng.chance(0.3) && { address },
      };
      site.world.note(`the bucket is ${Object.values(fault).join(" ")}`);
      faults.add(fault);
      await site.endAfter(site.world.sleep(4 * durationMs), () => faults.delete(fault));
    },
  },
];

/** Picks one of `faults` and a machine, and injects the fault. It favours the leader's machine. */
export async function injectRandomFault(
  site: VirtualCluster,
  { faults, prng }: { readonly faults: readonly Fault[]; readonly prng: Prng },
): Promise<void> {
  await site.untilReleased();
  const fault = prng.pick(faults);
  if (fault === undefined) return;
  const machine = (prng.chance(0.3) ? site.leader : undefined) ?? prng.pick([...site.machines])!;
  const durationMs = prng.logUniform(300, 15_000);
  site.world.note(`fault: ${fault.name} at ${machine.name}, ${Math.round(durationMs)} ms`);
  site.begun.add(fault.name);
  await fault.cause(site, { machine, durationMs, prng });
}

function pickTargetOrAllMachines(
  { machines }: VirtualCluster,
  { machine, prng }: FaultTargetAndDuration,
): readonly Machine[] {
  return prng.chance(0.25) ? [...machines] : [machine];
}

/** Sometimes restarts the node, so that its shutdown and startup run under the fault too. */
async function sometimesRestartNode(
  site: VirtualCluster,
  { machine, prng }: FaultTargetAndDuration,
): Promise<void> {
  if (!prng.chance(0.3)) return;
  await machine.stop();
  await site.startAfter(machine, 0);
}

/**
 * Waits until about the time at which a machine finishes its next write. A fault between two writes
 * would find little in progress.
 */
async function waitForNextWrite(
  site: VirtualCluster,
  { machine, prng }: Omit<FaultTargetAndDuration, "durationMs">,
): Promise<void> {
  const { world, plan } = site;
  await waitForNextDiskChange(site, machine);
  await world.sleep(prng.between(0, 2 * (plan.syncMs + plan.latencyMs)));
  await site.untilReleased();
}

/** Requests a snapshot of a machine, and waits until one begins or the request has ended. */
async function triggerSnapshotAndAwaitStart(
  { world, network, application: { token } }: VirtualCluster,
  { machine, prng }: Omit<FaultTargetAndDuration, "durationMs">,
): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  machine.run!.onSaving = resolve;
  const process = new Process(world, prng.pick(USER_ADDRESSES)!);
  const program = {
    network,
    process,
    prng,
    token,
    endpoints: [machine.url],
    timeoutMs: SNAPSHOT_REQUEST_TIMEOUT_MS,
  };
  world.spawn(async () => {
    await resultOrFailure(plainClientOf(program).request("POST", "/v1/snapshot"));
    process.kill({ isPowerCut: false });
    resolve();
  });
  await promise;
}

/** Waits for the next disk operation of a machine other than a read, for at most a second. */
async function waitForNextDiskChange({ world }: VirtualCluster, { drive }: Machine): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  drive.onChange = resolve;
  await Promise.race([promise, world.sleep(FAULT_TRIGGER_WAIT_MS_MAX)]);
}

function drawPartition(
  site: VirtualCluster,
  { machine, prng }: FaultTargetAndDuration,
): PartitionPredicate {
  const others = [...site.machines]
    .filter((each) => each !== machine)
    .map(({ address }) => address);
  const inside = new Set([machine.address]);
  const shape = prng.pick(["alone", "alone", "with its clients", "group", "link", "mute", "deaf"]);
  const other = prng.pick(others);
  if (shape === "group" && other !== undefined) inside.add(other);
  site.world.note(`partition: ${[...inside]} ${shape}${shape === "link" ? ` to ${other}` : ""}`);
  const isOutside = (address: string) =>
    shape === "link"
      ? address === other
      : !inside.has(address) && (shape === "alone" || others.includes(address));
  return (from, to) =>
    (shape !== "deaf" && inside.has(from) && isOutside(to)) ||
    (shape !== "mute" && inside.has(to) && isOutside(from));
}
