// Snapshots that a replica takes of its own state, when one is due or an operator requests one.

import { invariant } from "../../assert.ts";
import { INDEX_ZERO, type LogIndex } from "../../raft/ids.ts";
import type { Instant } from "../../raft/instant.ts";
import type { RaftNode } from "../../raft/node.ts";
import type { SnapshotMeta } from "../../raft/snapshot/snapshot.ts";
import type { SnapshotDemand } from "../../raft/snapshot/snapshot_demand.ts";
import type { RequestFailure, RequestId, StateSnapshot } from "../inputs_and_outputs.ts";
import type { ReplicaOutput } from "../output.ts";
import type { SnapshotPolicy } from "./snapshot_policy.ts";
import type { StateMachine } from "../state_machine.ts";
import { verifiedSlices } from "./verified_slices.ts";

interface PendingOperatorRequest {
  /** The last entry that the snapshot must contain. */
  readonly index: LogIndex;
  readonly deadlineMs: number;
}

/** Maximum number of pending requests. */
const PENDING_SNAPSHOT_REQUESTS_MAX = 100;

/**
 * Takes a replica's snapshots, compacts its log after each, and completes operators' requests for
 * them.
 */
export class SnapshotCoordinator {
  readonly #node: RaftNode<unknown>;
  readonly #machine: StateMachine<unknown>;
  readonly #policy: SnapshotPolicy;
  readonly #output: ReplicaOutput<unknown>;
  readonly #requests = new Map<RequestId, PendingOperatorRequest>();
  #newest: SnapshotMeta | null;
  /** A captured state whose last entry is not on this disk yet. */
  #captured: StateSnapshot | null = null;
  /**
   * Whether a follower has needed a newer snapshot than the newest one, which may be corrupt. The
   * flag stays set when the leadership ends, since a leader hands over before it shuts down.
   */
  #wasNeededByFollower = false;
  /** Whether storage is writing a snapshot. */
  #isSaving = false;

  /** @param newest The newest stored snapshot. */
  constructor(
    node: RaftNode<unknown>,
    { policy, newest, output, machine }: {
      readonly machine: StateMachine<unknown>;
      readonly policy: SnapshotPolicy;
      readonly newest: SnapshotMeta | null;
      readonly output: ReplicaOutput<unknown>;
    },
  ) {
    this.#node = node;
    this.#machine = machine;
    this.#policy = policy;
    this.#newest = newest;
    this.#output = output;
  }

  /** The number of pending requests. */
  get pendingCount(): number {
    return this.#requests.size;
  }

  /**
   * Whether the snapshot in progress may be abandoned at shutdown, because it only shortens the
   * log. It began after its entries were on disk, so the next start reaches the same state without
   * it.
   */
  get isDispensable(): boolean {
    return !this.#wasNeededByFollower && !this.#policy.isShortOfRoom && !this.#policy.wastesSpace;
  }

  /**
   * By how many bytes the log may grow before it outgrows its share of the disk. Writers wait only for
   * work that ends without them: a snapshot that storage is writing, or the application of committed
   * entries. Otherwise the room is infinite.
   */
  get logRoomBytes(): number {
    const node = this.#node;
    const isWorking = this.#isSaving || node.hasEntriesToApply;
    // A captured snapshot waits for its entries to be written.
    const awaitsLog = this.#captured !== null && node.role !== "leader";
    return isWorking && !awaitsLog ? this.#policy.logRoomBytes(node.unappliedBytes) : Infinity;
  }

  /**
   * Adds an operator's request. It completes once a stored snapshot includes the entry at
   * `request.index`; a snapshot in progress that ends before that entry does not count.
   */
  add(requestId: RequestId, request: PendingOperatorRequest): void {
    if (this.#requests.size >= PENDING_SNAPSHOT_REQUESTS_MAX) {
      return this.#fail(requestId, "overloaded");
    }
    this.#requests.set(requestId, request);
    this.#endFulfilled();
  }

  /**
   * Captures the state if a snapshot is due or requested, and has it saved once its entries are durable.
   * The capture cannot wait for that: under load, a node whose disk is slower than the quorum's has
   * always applied more entries than it has synced.
   */
  maybeBegin(
    appliedIndex: LogIndex,
    { now, capture }: { readonly now: Instant; readonly capture: () => StateSnapshot | null },
  ): void {
    const demand = this.#node.snapshotDemandAt(appliedIndex);
    this.#wasNeededByFollower ||= demand.isNeeded;
    if (this.#captured === null && this.#isDue(demand, now)) {
      this.#captured = capture();
      if (this.#captured !== null) {
        this.#policy.onBegin();
        this.#node.onSnapshotBegun(appliedIndex);
      }
    }
    const state = this.#captured;
    const view = state?.slices.view;
    if (view !== undefined) view.isVital = true;
    // After a crash, a snapshot of entries that are not on this disk would be ahead of the log.
    if (state === null || state.point.last.index > this.#node.durableIndex) return;
    this.#captured = null;
    this.#isSaving = true;
    const slices = verifiedSlices(state.slices, this.#machine);
    this.#output.addTask({ kind: "save_snapshot", point: state.point, slices, view });
  }

  /** Handles a stored snapshot: the log is deleted up to the snapshot before it. */
  onSaved(meta: SnapshotMeta): void {
    this.#isSaving = false;
    const through = this.#policy.onSaved(meta);
    this.#onNewest(meta);
    this.#node.onSnapshotSaved(meta);
    this.#node.compact(through);
    this.#compact(through);
  }

  /** Handles a snapshot for which the disk had no space. */
  onFailed(nowMs: number): void {
    this.#isSaving = false;
    this.#failAll("storage_full");
    this.#node.onSnapshotFailed();
    this.#compact(this.#policy.onFailed(nowMs));
  }

  /**
   * Handles a snapshot that the state machine could not restore. The node keeps its log and its
   * older snapshots.
   */
  onUnloadable(): void {
    this.#isSaving = false;
    this.#failAll("snapshot_unloadable");
    this.#node.onSnapshotFailed();
    this.#policy.onUnloadable();
  }

  /** Handles a snapshot whose view has failed. The next one begins at once, and requests wait for it. */
  onInterrupted(): void {
    this.#policy.onInterrupted();
  }

  /** Handles a received snapshot that replaced the state. */
  onInstalled(meta: SnapshotMeta): void {
    this.#policy.onInstalled(meta);
    this.#onNewest(meta);
  }

  /** Fails the requests whose deadline has passed. */
  expire(nowMs: number): void {
    for (const [requestId, { deadlineMs }] of this.#requests) {
      if (deadlineMs <= nowMs) this.#fail(requestId, "timeout");
    }
  }

  /** Fails all requests, since the node stops. */
  stop(): void {
    this.#failAll("stopping");
  }

  #isDue(demand: SnapshotDemand, now: Instant): boolean {
    const isAsked = this.#requests.size > 0;
    return this.#policy.isDue(isAsked ? { ...demand, isNeeded: true } : demand, now);
  }

  #compact(through: LogIndex): void {
    const covered = this.#newest?.last.index ?? INDEX_ZERO;
    invariant(through <= covered, "only log entries that a stored snapshot covers are deleted");
    this.#output.addTask({ kind: "compact", through });
  }

  #onNewest(meta: SnapshotMeta): void {
    if (meta.last.index > (this.#newest?.last.index ?? INDEX_ZERO)) {
      this.#newest = meta;
      this.#wasNeededByFollower = false;
    }
    this.#endFulfilled();
  }

  #endFulfilled(): void {
    const meta = this.#newest;
    if (meta === null) return;
    for (const [requestId, { index }] of this.#requests) {
      if (index > meta.last.index) continue;
      this.#requests.delete(requestId);
      this.#output.reply({ kind: "snapshot_taken", requestId, meta });
    }
  }

  #failAll(reason: RequestFailure): void {
    for (const requestId of this.#requests.keys()) this.#fail(requestId, reason);
  }

  #fail(requestId: RequestId, reason: RequestFailure): void {
    this.#requests.delete(requestId);
    this.#output.fail(requestId, reason);
  }
}
