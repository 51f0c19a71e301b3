// A simulated machine, with a disk, a clock, settings and a service manager like systemd. Faults
// and the operator start, stop and kill its node. The machine checks the events that the node
// reports, and the reason for each exit.
//
// I61: A node reports no internal error and no failed backup, and does not exit without a cause. An
// exit for a full disk breaks I34, and an exit because the node believes that it was removed or
// runs twice breaks I56.
//
// I75: A node does not report that members have different contents at the same log index.
//
// I93: A node that stops cleanly leaves no unfinished snapshot of its own, unless its disk has
// failed.
//
// A violation:
// 1. A peer closes its connection in the middle of a frame.
// 2. The node does not catch the resulting error.
// 3. It exits, which breaks I61.
//
// Exceptions:
// - A node may report an injected I/O error, and exit for it. Its service manager starts it again.
// - Once the fault `full-disk` has begun, a node may report a full disk, and may exit for it during
//   a start.
// - A node may skip a backup once `small-disk`, `full-disk` or `damaged-backup` has begun. It may
//   report a backup that the run has corrupted.
// - Once `bad-bucket` has begun, a node may report a failure of the bucket, and may exit for it during
//   a start. Its service manager starts it again.
// - A node that has lost its data may refuse to begin a store beside backups, or to repeat a restore.
// - With a budget of a few KiB for its views, a node may end those of its scheduled backups.
// - A procedure may announce an exit or a report, in `expectedErrors` and `expectedReports`. The
//   decision to remove or replace a member does so.
// - A stray, which is a node whose data directory does not belong to the current store, may exit
//   because it is refused. So may an empty node that has old settings or has connected to a stray.
//   Only the class of the error is checked, and not its message.
// - Contents may differ once a bit has flipped in memory, or once a term has had two leading
//   processes after a mistake that breaks Raft's assumptions.

import type { Configuration, DurableState, NodeId } from "@raftkv/core/raft";
import {
  loadNodeConfig,
  type NodeEvent,
  type ReplicaLoopParts,
  type StoreNode,
} from "@raftkv/server";
import { readWholeLog } from "@raftkv/sim";
import { CorruptLogError, readIdentity, SAVING_SNAPSHOT_NAME } from "@raftkv/storage";
import { BackupRetentionChecker } from "../checks/backups.ts";
import { BUCKET_FAULT_NAME, type Plan } from "../plan.ts";
import { BUCKET_ENV_VARIABLES, BUCKET_ERROR_MESSAGE, type VirtualBucket } from "../world/bucket.ts";
import type { Prng } from "../world/prng.ts";
import { Drive, type FileCopy, IO_ERROR_MESSAGE } from "../world/drive.ts";
import { HardwareClock } from "../world/hardware_clock.ts";
import type { Network } from "../world/network.ts";
import { Process } from "../world/process.ts";
import { virtualHost } from "../world/virtual_host.ts";
import { stackOf, type World } from "../world/world.ts";
import { type Exit, NodeRun, type NodeStartOptions } from "./node_run.ts";
import { RequiredRevisionTracker } from "./past_state.ts";

/** The settings of a node, by the names of their command-line flags. */
export type Flags = Readonly<Record<string, string>>;

/** The path of the data directory on every simulated machine. */
export const DATA_DIRECTORY = "/var/lib/raftkv";

/** The secret with which the nodes of every simulated cluster authenticate each other. */
export const CLUSTER_PEER_SECRET = "the-secret-of-a-simulated-cluster";

/** Part of the error with which the only member exits if it cannot read an entry of its log. */
const READ_BACK_FAILURE = "cannot be read back";

/** The parts of its `VirtualCluster` that a machine needs. */
interface MachineContext {
  readonly world: World;
  readonly network: Network;
  readonly bucket: VirtualBucket;
  readonly plan: Plan;
  /** The names of the faults and procedures that have begun; see `VirtualCluster.begun`. */
  readonly begun: ReadonlySet<string>;
  readonly application: { start(machine: Machine, options: NodeStartOptions): Promise<StoreNode> };
  /** The settings that all machines share. */
  readonly flags: Flags;
  /** The name of the cluster's current store. It changes when a disaster destroys the store. */
  readonly storeName: string;
  /** Whether a fault excuses members that have different contents at the same log index. */
  readonly mayContentsDiffer: boolean;
  /** Attaches the checks to the node of a machine, before the node's event loop starts. */
  onStarted(machine: Machine, parts: ReplicaLoopParts): void;
  /**
   * Returns the strays that a process has connected to: nodes whose data directory does not belong
   * to the current store.
   */
  straysMetBy(process: Process): readonly NodeRun[];
}

/** A copy of a data directory, with what the simulator knew about it when it was copied. */
export interface DataDirectoryCopy extends Pick<Machine, "nodeId" | "configuration" | "isStray"> {
  readonly files: readonly FileCopy[];
  /** The lowest revision that a node on this copy may show to readers. */
  readonly revision: number;
  /** Whether a fault has ever corrupted the directory. */
  readonly wasDamaged: boolean;
}

/** One simulated machine, which runs at most one node at a time. */
export class Machine {
  /** The state that the last start has recovered, with all entries of its log. */
  wholeLog: DurableState | null = null;
  readonly name: string;
  readonly drive: Drive;
  readonly clock = new HardwareClock();
  /** The checker of the scheduled backups on this machine's disk. */
  readonly backups: BackupRetentionChecker;
  /** The machine's IP address. */
  address: string;
  /** The settings of this machine alone. They override the shared ones, from the next start on. An empty one removes the shared one. */
  flags: Flags = {};
  /** The size of the machine's memory, from the next start on. */
  memoryBytes: number = 2 ** 30;
  /** The node's running process; null while the node is down. */
  run: NodeRun | null = null;
  /** Whether the service manager starts the node again after a crash. */
  isEnabled = false;
  /** The member whose data is on the disk; null until a node has run on it. */
  nodeId: NodeId | null = null;
  /** The last Raft configuration that the machine's node had. */
  configuration: Configuration | null = null;
  /** Tracks the revision that the machine's node must still have after a restart. */
  past = new RequiredRevisionTracker(0);
  /** The errors with which the node may exit. Each is a prefix of the text `Name: message`. */
  expectedErrors: readonly string[] = [];
  /**
   * An internal error or failed backup that the node reports is acceptable if it contains one of
   * these texts.
   */
  expectedReports: readonly string[] = [];
  /**
   * Whether the machine's data directory does not belong to the cluster's current store. The
   * simulator then does not count the node's state as part of that store.
   */
  isStray = false;
  /**
   * Whether the machine has settings from an earlier cluster or member, with which a node on an
   * empty data directory may refuse to start.
   */
  hasOldSettings = false;
  /** Whether a fault has corrupted the machine's data directory, and the repair has not ended. */
  isDamaged = false;
  /**
   * Whether the last process has exited with an error after which the service manager does not
   * restart it.
   */
  hasFailed = false;
  /** The error with which the last process has exited, while `hasFailed` is set. */
  lastError: unknown = null;
  /** Called with each event that a node on this machine reports. */
  onEvent: (event: NodeEvent) => void = () => {};
  /** The factor by which the machine's processor is slower than usual. */
  #slowness = 1;
  /**
   * The process that has exited for a disk fault and awaits its restart. Null cancels the restart.
   */
  #restart: Process | null = null;
  #hasLostData = false;
  readonly #site: MachineContext;
  readonly #prng: Prng;

  constructor(site: MachineContext, name: string, address: string) {
    this.#site = site;
    this.name = name;
    this.address = address;
    this.#prng = site.world.prngFor(name);
    this.drive = new Drive(site.world.prngFor(`disk of ${name}`), site.plan.syncMs);
    const store = () => this.isStray ? null : site.storeName;
    this.backups = new BackupRetentionChecker(site.world, { name, drive: this.drive, store });
  }

  /** The URL at which the machine's node listens. */
  get url(): string {
    return `http://${this.#site.network.hostOf(this.address)}`;
  }

  /** Whether the node runs, is not paused, and has neither a disk fault nor a slow processor. */
  get isHealthy(): boolean {
    return this.run?.process.isPaused === false && this.drive.extraMs === 0 && !this.drive.isFull &&
      this.drive.syncMs === this.#site.plan.syncMs && this.drive.fails === null &&
      this.drive.hungChange === null &&
      this.#slowness === 1;
  }

  /** Slows the processor down by a factor; 1 for its usual speed. */
  slowDown(factor: number): void {
    this.#slowness = factor;
    if (this.run !== null) this.run.process.workMs = this.#site.plan.workMs * factor;
  }

  /** Enables the service, and starts the node unless it is already running. */
  start(): void {
    this.isEnabled = true;
    if (this.run !== null) return;
    const { world, network, bucket, plan: { storeMemory } } = this.#site;
    this.drive.onScratchRead = () => world.hit("a view reads from the scratch file");
    const all = { ...this.#site.flags, listen: network.hostOf(this.address), ...this.flags };
    const flags = Object.fromEntries(Object.entries(all).filter(([, value]) => value !== ""));
    this.#note(`starts ${Object.entries(this.flags).flat().join(" ")}`);
    network.silent.delete(this.address);
    this.hasFailed = false;
    this.#restart = null;
    const process = new Process(world, this.address);
    const errorMs = this.#prng.between(-CLOCK_ERROR_MS_MAX, CLOCK_ERROR_MS_MAX);
    const run: NodeRun = new NodeRun({
      process,
      host: virtualHost(process, {
        network,
        bucket,
        drive: this.drive,
        prng: this.#prng,
        clock: this.clock.mount(process, errorMs),
        memoryBytes: this.memoryBytes,
      }),
      config: loadNodeConfig({
        flags: { ...flags, data: DATA_DIRECTORY },
        env: { ...NODE_ENV_VARIABLES, ..."backup-url" in flags && BUCKET_ENV_VARIABLES },
        file: null,
      }),
      segmentBytesMax: this.#site.plan.segmentBytes,
      logMemoryBytes: this.#site.plan.logMemoryBytes,
      start: (options) =>
        this.#site.application.start(this, {
          ...options,
          ...storeMemory && { storeMemory },
          beforeRun: (parts) => {
            run.stateMachine = parts.machine;
            this.#site.onStarted(this, parts);
          },
          onOpened: async (store) => {
            // A fault may spoil some of the reads.
            do this.wholeLog = await readWholeLog(store); while (this.wholeLog === null);
            if (run.config.restore !== undefined) run.clusterId = await this.#readClusterId();
          },
        }),
      onEvent: (event) => this.#onEvent(run, event),
      onExit: (exit) => this.#onExit(run, exit),
    });
    this.run = run;
    this.slowDown(this.#slowness);
  }

  /** Tells the node to stop, and resolves once its process has exited. */
  async stop(): Promise<void> {
    if (this.run === null) return;
    this.#note("is told to stop");
    await this.run.stop();
  }

  /** Kills the node. The operating system closes its sockets and keeps its writes. */
  kill(): void {
    this.run?.crash({ isPowerCut: false });
  }

  /**
   * Simulates a power cut: the node dies, unsynced writes may be lost, and packets to the machine
   * are dropped until the next start.
   */
  cutPower(): void {
    this.#note("loses its power");
    this.run?.crash({ isPowerCut: true });
    this.#restart = null;
    this.drive.cutPower();
    this.backups.check();
    this.#site.network.silent.add(this.address);
  }

  /**
   * Kills the node, disables the service, and empties the data directory.
   *
   * @param revision The revision that the store has reached, which a new node must catch up with.
   */
  wipe(revision: number): void {
    this.kill();
    this.#note("loses its data");
    this.drive.empty(DATA_DIRECTORY);
    this.isEnabled = false;
    this.#hasLostData = true;
    this.forgetData(revision);
  }

  /** Forgets what the data directory held, since the next node runs on other data. See `wipe`. */
  forgetData(revision: number): void {
    this.isStray = this.hasOldSettings = this.isDamaged = false;
    this.nodeId = this.configuration = null;
    this.past = new RequiredRevisionTracker(revision);
  }

  /** Copies the data directory, as a snapshot of the machine does. */
  copyVolume(): DataDirectoryCopy {
    const { nodeId, configuration, isStray, past: { revision } } = this;
    const wasDamaged = this.past.ledger?.wasDamaged ?? this.past.beganDamaged;
    return {
      files: this.drive.read(DATA_DIRECTORY),
      nodeId,
      configuration,
      isStray,
      revision,
      wasDamaged,
    };
  }

  /**
   * Kills the node, disables the service, and replaces the data directory with the copy in
   * `volume`.
   */
  mount(volume: DataDirectoryCopy): void {
    this.wipe(volume.revision);
    this.#note(`gets a volume of ${volume.nodeId}`);
    this.drive.write(DATA_DIRECTORY, volume.files);
    this.nodeId = volume.nodeId;
    this.configuration = volume.configuration;
    this.isStray = volume.isStray;
    this.past.beganDamaged = volume.wasDamaged;
  }

  async #readClusterId(): Promise<string> {
    const copy = new Drive(this.#prng, 0);
    this.drive.copyTo(copy, DATA_DIRECTORY);
    return (await readIdentity(DATA_DIRECTORY, { vfs: copy.files }))!.clusterId;
  }

  #onEvent(run: NodeRun, event: NodeEvent): void {
    if (!run.process.isAlive) return;
    const { kind, ...fields } = event;
    const values = "unreachable" in event
      ? event.unreachable.map(({ id }) => id)
      : Object.values(fields);
    this.#note(`${kind} ${values.join(" ")}`);
    this.onEvent(event);
    run.majorityReports?.onEvent(event);
    if (event.kind === "joining" || event.kind === "awaits_promotion") run.waitsFor = event.problem;
    if (event.kind === "restore_waits") run.waitsFor = event.problem;
    if (event.kind === "peer_up") run.peers.add(event.peer);
    if (event.kind === "peer_down") run.peers.delete(event.peer);
    if (event.kind === "clock_skew") run.skewedPeers.add(event.peer);
    if (event.kind === "clocks_agree") run.skewedPeers.delete(event.peer);
    if (event.kind === "contents_differ" && !this.#site.mayContentsDiffer) {
      this.#site.world.fail("falseAlarm", `${this.name} reports ${event.sides.join(" against ")}`);
    }
    if (kind === "stalled" || (event.kind === "leader_lost" && event.reason)) {
      run.problemEvents.push(event);
    }
    if (kind === "failed") run.isStopping = true;
    if (kind === "damaged" || kind === "repaired") run.lacksData = kind === "damaged";
    if (kind === "repaired") this.#site.world.hit("peers repair a damaged node");
    if (kind === "has_room") this.#site.world.hit("a full disk has space again");
    if (kind === "slow_read_ended") run.hasEndedReads = true;
    if (event.kind === "backup_failed" && event.reason.includes("cannot keep the old state")) {
      if (this.#site.plan.storeMemory !== null) return;
    }
    if (event.kind === "backup_failed" && event.reason.includes("has not responded")) {
      // The report is true while the reads of all files hang, those of backups too.
      if (this.drive.hungReads === "") return;
    }
    if (event.kind === "backup_failed" && this.#isOfBucketFault(event.reason)) return;
    if (event.kind === "backup_failed" && event.reason.includes("has stopped before")) {
      const delays = [BUCKET_FAULT_NAME, "slow-disk", "slow-reads", "pause"];
      if (delays.some((name) => this.#site.begun.has(name))) return;
    }
    if (event.kind === "backup_saved") this.backups.onSaved(event.file);
    if (event.kind === "backup_failed" && this.backups.maybeTakeReport(event.reason)) return;
    if (event.kind === "backup_failed" && this.#maySkip(event.reason)) {
      return this.#site.world.hit("a backup is skipped for the log");
    }
    if (kind !== "internal_error" && kind !== "backup_failed") return;
    const detail = "error" in event ? stackOf(event.error) : JSON.stringify(fields);
    if (this.#isOfDiskFault(detail)) {
      run.hasDiskFailed = true;
      return;
    }
    if (this.expectedReports.some((text) => detail.includes(text))) return;
    this.#site.world.fail("exception", `${this.name} reports ${kind}: ${detail}`);
  }

  #maySkip(reason: string): boolean {
    const { begun } = this.#site;
    return reason.startsWith("Skipped") &&
      ["small-disk", "full-disk", "damaged-backup"].some((name) => begun.has(name));
  }

  #isOfBucketFault(message: string): boolean {
    return message.includes(BUCKET_ERROR_MESSAGE) ||
      (message.includes("The bucket has not responded") && this.#site.begun.has(BUCKET_FAULT_NAME));
  }

  #isOfDiskFault(message: string): boolean {
    const { begun } = this.#site;
    return message.includes(IO_ERROR_MESSAGE) ||
      (message.includes(READ_BACK_FAILURE) && (begun.has("io-error") || begun.has("bad-read"))) ||
      (message.includes("No space left") && begun.has("full-disk"));
  }

  #onExit(run: NodeRun, exit: Exit): void {
    this.run = null;
    this.drive.files.kill();
    this.past.onExit(run, { exit, isDiskFull: this.drive.isFull });
    this.#note(exit.kind === "failed" ? `exits: ${exit.error}` : `has ${exit.kind}`);
    if (exit.kind === "stopped") this.#checkCleanStop(run);
    if (exit.kind !== "failed") return;
    if (this.#isOfDiskFault(String(exit.error)) && !(exit.error instanceof CorruptLogError)) {
      return this.#restartLater(run, exit.error);
    }
    if (run.node === null && this.#isOfBucketFault(String(exit.error))) {
      return this.#scheduleRestart(run);
    }
    const { name, message } = exit.error as Error;
    this.lastError = exit.error;
    this.isEnabled = false;
    this.hasFailed = true;
    if (this.expectedErrors.some((start) => String(exit.error).startsWith(start))) return;
    if (this.#hasLostData && this.nodeId === null && REFUSAL_BESIDE_BACKUPS.test(message)) return;
    if (JOIN_ERROR_NAMES.includes(name) && this.#mayBeRefused(run)) return;
    const rule = name === "NotAMemberError" || name === "RunsTwiceError" ? "place" : "exception";
    this.#site.world.fail(rule, `${this.name} (${this.nodeId}) exits: ${stackOf(exit.error)}`);
  }

  #checkCleanStop({ node, hasDiskFailed }: NodeRun): void {
    // A start that was interrupted may not have removed what a crash had left.
    if (node === null || hasDiskFailed) return;
    if (!this.drive.files.fileNames(DATA_DIRECTORY).includes(SAVING_SNAPSHOT_NAME)) return;
    this.#site.world.fail("cleanStop", `${this.name} leaves ${SAVING_SNAPSHOT_NAME} behind`);
  }

  /**
   * Restarts the node after a pause, as the service manager does after exit code 1. It fails the
   * run if the node exited for a full disk after it had finished starting.
   */
  #restartLater(run: NodeRun, error: unknown): void {
    const { world } = this.#site;
    const { node } = run;
    if (String(error).includes(IO_ERROR_MESSAGE)) world.hit("a node exits for an I/O error");
    else if (node !== null && !String(error).includes(READ_BACK_FAILURE)) {
      world.fail("fullDisk", `${this.name} exits: ${stackOf(error)}`);
    }
    this.#scheduleRestart(run);
  }

  #scheduleRestart({ process }: NodeRun): void {
    this.#restart = process;
    this.#site.world.queue.after(RESTART_DELAY_MS, () => {
      if (this.#restart === process && this.isEnabled) this.start();
    });
  }

  #mayBeRefused({ process }: NodeRun): boolean {
    if (this.nodeId !== null) return this.isStray;
    return this.hasOldSettings || this.#site.straysMetBy(process).length > 0;
  }

  #note(what: string): void {
    this.#site.world.note(`${this.name} ${what}`);
  }
}

/**
 * The names of the errors with which a node exits if it cannot join or bootstrap a cluster with its
 * settings.
 */
const JOIN_ERROR_NAMES = ["NotAMemberError", "JoinRefusedError", "ConfigError"];

/** The errors with which an empty node refuses to begin a store, or to repeat a restore. */
const REFUSAL_BESIDE_BACKUPS = /has backups of|was restored before/;

/**
 * The pause before the service manager restarts a node. It is `RestartSec` of
 * deploy/raftkv.service.
 */
const RESTART_DELAY_MS = 1_000;

const CLOCK_ERROR_MS_MAX = 200;
const NODE_ENV_VARIABLES = {
  RAFTKV_SECRET: CLUSTER_PEER_SECRET,
  RAFTKV_ALLOW_UNAUTHENTICATED: "localhost",
  RAFTKV_TLS_MODE: "off",
};
