// The snapshots of a program's machine beyond those that the replica asks for: dry runs, which report
// a state that snapshots cannot keep, the snapshot at a stop, and backups.

import { errorMessageOf } from "@raftkv/core";
import { ApiError, type HostJson } from "@raftkv/core/api";
import { DecodeError } from "@raftkv/core/codec";
import { verifiedSlices } from "@raftkv/core/replica";
import { LostLogError } from "@raftkv/storage";
import type { AnyProgramMachine } from "../machine/program_machine.ts";
import type { ProgramOptions } from "./program_proposer.ts";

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

/** Tries snapshots of a program's state while its node runs, and saves one when it stops. */
export class ProgramSnapshots {
  readonly #options: ProgramOptions;
  readonly #machine: AnyProgramMachine;
  /** The revision of the snapshot from which the node has started. */
  readonly #firstRevision: number;
  #dryRun = { revision: -1, nextMs: -Infinity, hasFailed: false };
  #isLossReported = false;

  constructor(options: ProgramOptions) {
    this.#options = options;
    this.#machine = options.machine;
    this.#firstRevision = options.machine.revision;
  }

  onCycle(): void {
    this.#maybeTrySnapshot();
    this.#reportLoss();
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
    const { clock } = this.#options.host;
    const startMs = clock.nowMs();
    if (startMs < this.#dryRun.nextMs || this.#machine.savedBytes > SNAPSHOT_DRY_RUN_BYTES_MAX) {
      return;
    }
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
  async saveAtStop(): Promise<void> {
    const { config, replica, store } = this.#options;
    const isChanged = this.#machine.revision > this.#firstRevision;
    if (config.dataDirectory === null || !isChanged || replica.damage.isStateLost) return;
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
      this.#reportUnsaved(reasonOf(error));
    }
  }

  #reportUnsaved(reason: string): void {
    this.#options.onInternalError(new Error(`Cannot save a snapshot: ${reason}`));
  }
}

/** Returns why the state cannot be saved, for the node's status; undefined if it can. */
export function unsavedStateOf({ saveFailure, loss }: AnyProgramMachine): HostJson["unsavedState"] {
  if (saveFailure === null) return undefined;
  return { reason: saveFailure.slice(0, SAVE_FAILURE_REASON_LENGTH_MAX), isLost: loss !== null };
}

/** @throws {ApiError} if the state cannot be saved or restored */
export function backupSlicesOf(machine: AnyProgramMachine): Iterable<Uint8Array> {
  try {
    return machine.backup();
  } catch (error) {
    throw new ApiError("internal", `Cannot save a backup: ${reasonOf(error)}`, "not_applied");
  }
}

function reasonOf(error: unknown): string {
  return error instanceof DecodeError ? error.reason : errorMessageOf(error);
}
