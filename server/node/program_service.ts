// The service of a node that replicates the functions of a program. It proposes each command under the
// cluster's version, reports a state that snapshots cannot keep, and saves a snapshot when the node stops.

import { ApiError } from "@raftkv/core";
import type { HostJson } from "@raftkv/core/api";
import { DecodeError } from "@raftkv/core/codec";
import { encodeMachineEntry } from "@raftkv/core/internal";
import { type StateRestorer, verifiedSlices } from "@raftkv/core/replica";
import { LostLogError } from "@raftkv/storage";
import { sleep } from "../host/clock.ts";
import type { MachineResult } from "../machine/definition.ts";
import type { AnyProgramMachine } from "../machine/program_machine.ts";
import type { TimeLimit } from "../service/services.ts";
import { MachineService } from "./machine_service.ts";
import type { NodePart } from "./node_parts.ts";
import type { NodeServiceOptions } from "./node_service.ts";

type AnyMachineResult = MachineResult<unknown>;

export interface ProgramServiceOptions extends NodeServiceOptions<AnyMachineResult> {
  readonly machine: AnyProgramMachine;
}

/**
 * How often a command checks again while it waits for the cluster to switch to a newer machine
 * version.
 */
const VERSION_POLL_MS = 10;

/** After a dry run of a snapshot, the node waits this many times its duration before the next one. */
const SNAPSHOT_DRY_RUN_PAUSE_FACTOR = 100;

/**
 * No dry runs of snapshots are made while the last saved or restored state is larger than this,
 * since a dry run blocks the node.
 */
const SNAPSHOT_DRY_RUN_BYTES_MAX = 1_048_576;

/**
 * The maximum length of the reported reason why a state cannot be saved. The reason may quote the
 * program's data, and every status report to a peer carries it.
 */
const SAVE_FAILURE_REASON_LENGTH_MAX = 500;

/** Serves a {@linkcode ProgramMachine} through one replica. */
export class ProgramService extends MachineService<AnyMachineResult> {
  readonly #options: ProgramServiceOptions;
  readonly #machine: AnyProgramMachine;
  /** The revision of the snapshot from which the node has started. */
  readonly #firstRevision: number;
  #dryRun = { revision: -1, nextMs: -Infinity, hasFailed: false };
  #isLossReported = false;
  /**
   * Whether a linearizable read has confirmed the machine version since the start, or since a
   * command was last refused as superseded.
   */
  #hasCaughtUp = false;

  constructor(options: ProgramServiceOptions) {
    super(options);
    this.#options = options;
    this.#machine = options.machine;
    this.#machine.isSoleMember = () => this.members().length === 1;
    this.#firstRevision = options.machine.revision;
  }

  get machineVersion(): number {
    return this.#machine.version;
  }

  override get storeId(): string | null {
    return this.#machine.storeId;
  }

  override get stateBytes(): number {
    return this.#machine.savedBytes;
  }

  get unsavedState(): HostJson["unsavedState"] {
    const { saveFailure, loss } = this.#machine;
    if (saveFailure === null) return undefined;
    return { reason: saveFailure.slice(0, SAVE_FAILURE_REASON_LENGTH_MAX), isLost: loss !== null };
  }

  /**
   * Proposes a command, given as JSON, under the current machine version. If the cluster switches
   * to a later version before the command is committed, proposes it again under that version.
   */
  override async propose(json: Uint8Array, { timeoutMs }: TimeLimit): Promise<AnyMachineResult> {
    const { clock } = this.host;
    const endMs = clock.nowMs() + timeoutMs;
    for (;;) {
      if (this.#isVersionUnconfirmed) await this.#awaitVersion(endMs);
      const payload = encodeMachineEntry({ kind: "command", version: this.machineVersion, json });
      const result = await super.propose(payload, { timeoutMs: endMs - clock.nowMs() });
      if (result.kind === "applied" || result.isSuperseded !== true) return result;
      this.#hasCaughtUp = false;
    }
  }

  /**
   * Whether the cluster may already use a later machine version than this node has applied, or is
   * about to switch to one, or must switch because the program does not declare the current
   * version.
   */
  get #isVersionUnconfirmed(): boolean {
    const { version, versionMax, versions } = this.#machine;
    if (version === versionMax) return false;
    return !this.#hasCaughtUp || !versions.includes(version) ||
      this.#outdatedMembers().length === 0;
  }

  /**
   * Returns the members that have not reported support for a later machine version, including those
   * that have not reported at all.
   */
  #outdatedMembers(): readonly string[] {
    const { machine: { version }, replica } = this.#options;
    return this.members().map(({ id }) => id)
      .filter((id) => (replica.reports.get(id)?.machineVersionMax ?? 0) <= version);
  }

  /** @throws {ApiError} if the node has no version to propose under by `endMs` */
  async #awaitVersion(endMs: number): Promise<void> {
    const { clock } = this.host;
    const { electionTimeoutMsMin } = this.#options.config.timing;
    // Wait only briefly for the switch, since the leader may be cut off from a member that this
    // node can reach. The current version is used meanwhile.
    const waitEndMs = clock.nowMs() +
      Math.min(electionTimeoutMsMin, (endMs - clock.nowMs()) / 2);
    while (this.#isVersionUnconfirmed) {
      const isUsable = this.#hasCaughtUp && this.#machine.versions.includes(this.machineVersion);
      if (isUsable && clock.nowMs() >= waitEndMs) return;
      if (clock.nowMs() >= endMs) throw this.#versionFailure();
      if (this.isStopping) throw new ApiError("stopping");
      if (this.#hasCaughtUp) await sleep(clock, VERSION_POLL_MS);
      else await this.#catchUp({ timeoutMs: endMs - clock.nowMs() });
    }
  }

  async #catchUp(limit: TimeLimit): Promise<void> {
    try {
      await this.readable(limit);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      throw new ApiError(error.code, error.message, "not_applied");
    }
    this.#hasCaughtUp = true;
  }

  #versionFailure(): ApiError {
    const outdated = this.#outdatedMembers();
    if (outdated.length === 0) return new ApiError("timeout", undefined, "not_applied");
    return new ApiError(
      "members_outdated",
      `The program does not declare version ${this.machineVersion} of its state machine, and a later ` +
        "version takes effect only once all members have connected and declare it. " +
        `Still missing: ${outdated.join(", ")}.`,
    );
  }

  override backupSlices(): Iterable<Uint8Array> {
    try {
      return this.#machine.backup();
    } catch (error) {
      throw new ApiError(
        "internal",
        `Cannot save a backup: ${errorMessageOf(error)}`,
        "not_applied",
      );
    }
  }

  override backupVerifier(): StateRestorer {
    return this.#machine.backupVerifier();
  }

  override parts(): readonly NodePart[] {
    const onCycle = () => {
      this.#maybeTrySnapshot();
      this.#reportLoss();
    };
    return [...super.parts(), { onCycle }];
  }

  #reportLoss(): void {
    const { loss } = this.#machine;
    if (loss === null || this.#isLossReported) return;
    this.#isLossReported = true;
    this.#reportUnsaved(`${loss}: Stop all members, correct the program, and start them again`);
  }

  /**
   * Makes a dry run of a snapshot if one is due, so that a state that cannot be saved is reported
   * long before a real snapshot is needed.
   */
  #maybeTrySnapshot(): void {
    if (this.#machine.revision === this.#dryRun.revision) return;
    const { clock } = this.host;
    const startMs = clock.nowMs();
    if (startMs < this.#dryRun.nextMs || this.stateBytes > SNAPSHOT_DRY_RUN_BYTES_MAX) return;
    const reason = this.#machine.whyUnsavable();
    const tookMs = clock.nowMs() - startMs;
    const isFirstFailure = !this.#dryRun.hasFailed && this.#machine.loss === null;
    if (reason !== null && isFirstFailure) this.#reportUnsaved(reason);
    this.#dryRun = {
      revision: this.#machine.revision,
      nextMs: startMs + SNAPSHOT_DRY_RUN_PAUSE_FACTOR * tookMs,
      hasFailed: reason !== null,
    };
  }

  /**
   * Saves a snapshot if the state has changed, so that the next release of the program does not
   * apply these commands again.
   */
  override async saveAtStop(): Promise<void> {
    const { config, replica, store } = this.#options;
    const isChanged = this.#machine.revision > this.#firstRevision;
    if (config.dataDirectory === null || !isChanged || this.isStateLost) return;
    const { appliedIndex, snapshotIndex } = replica.status();
    // After a crash, a snapshot of entries that are not on this disk would be ahead of the log.
    if (appliedIndex <= snapshotIndex || appliedIndex > replica.durableIndex) return;
    const state = replica.capture();
    if (state === null) return;
    try {
      await store.saveSnapshot(
        state.point,
        verifiedSlices(state.slices, this.#machine),
        () => true,
      );
      // The store keeps the log after its older snapshot.
      await store.compact(appliedIndex);
    } catch (error) {
      if (error instanceof LostLogError) throw error;
      this.#reportUnsaved(errorMessageOf(error));
    }
  }

  #reportUnsaved(reason: string): void {
    this.#options.onInternalError(new Error(`Cannot save a snapshot: ${reason}`));
  }
}

function errorMessageOf(error: unknown): string {
  if (error instanceof DecodeError) return error.reason;
  return error instanceof Error ? error.message : String(error);
}
