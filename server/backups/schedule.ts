// Keeps one target of a node: writes backups on a schedule, lets the leader's log follow them, and
// deletes the oldest of both when they are too many or space is short.
//
// Time is divided into intervals, and a node writes a backup if the target has none of the current one.
// Each member has its own time slot, the leader first, so those that share a target write one backup in
// all. A node that restarts continues the schedule from the names of the files.

import { resolve } from "node:path";
import { ApiError, type BackupDirectoryJson } from "@raftkv/core/api";
import type { BackupState, NodeId } from "@raftkv/core/raft";
import { isOutOfSpace, Mutex, NoSpaceError } from "@raftkv/storage";
import type { Timer } from "../host/host.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import type { AdminService, ServingNode, StoreView } from "../service/services.ts";
import { type BackedUpStateMachine, BackupSet } from "./backup_set.ts";
import { chainPointOf, type LogPiece, parsePieceNames, type StoredPoint } from "./log_chain.ts";
import { LogFollower, type LogSource } from "./log_follower.ts";
import { summarizeOtherStoresBackups } from "./other_stores.ts";
import { type RetainingNode, Retention } from "./retention.ts";
import { StoredLog } from "./stored_log.ts";
import { BackupKeyError, type BackupTarget, describeTargetFailure } from "./target.ts";
import type { SettingNames } from "../config/setting_names.ts";

/** The node whose backups a target keeps. */
export interface BackedUpNode extends LogSource, RetainingNode {
  readonly names: SettingNames;
  readonly intervalMs: number;
  readonly service: Pick<ServingNode, "nodeId" | "members">;
  readonly admin: Pick<AdminService, "capture">;
  /** Captures the node's own state without asking a majority; null while it installs a snapshot. */
  readonly captureOwn: () => StoreView | null;
  readonly machine: BackedUpStateMachine & LogSource["machine"];
  /** Returns the date, by which an operator will choose a moment. */
  readonly dateMs: () => number;
  readonly onEvent: (event: NodeEvent) => void;
}

interface ScheduledBackupsOptions extends BackedUpNode {
  readonly target: BackupTarget;
  /** Ends the schedule, and aborts what is in progress. */
  readonly signal: AbortSignal;
}

/** Runs the backups of one node in one target. */
export class ScheduledBackups {
  readonly follower: LogFollower;
  readonly #options: ScheduledBackupsOptions;
  readonly #backups: BackupSet;
  readonly #log: StoredLog;
  readonly #retention: Retention;
  /** Held by whatever uses `#backups`. The upload of a piece does not wait for it. */
  readonly #mutex = new Mutex();
  /** The delay between the slots of two members, and before a failed attempt is retried. */
  readonly #slotMs: number;
  /** The date since which a backup may be due: that of the start, or when the store was last unchanged. */
  #sinceMs: number;
  #unchangedAtMs = -Infinity;
  /** Whether the node has caught up with a majority, and so can tell its own backups from others. */
  #isConfirmed = false;
  /** The monotonic time of the last listing of the log, and the key and the backups at that time. */
  #reviewed = { atMs: -Infinity, keyId: "", paths: "" };
  /** The pieces with writes that the store has lost. */
  #lostPieces: readonly LogPiece[] = [];
  readonly #failures: Record<"schedule" | "log", { reason: string; lacksKey: boolean } | null> = {
    schedule: null,
    log: null,
  };
  /** The monotonic time at which the target last responded. */
  #progressMs = 0;
  #timer: Timer | undefined;

  constructor(options: ScheduledBackupsOptions) {
    const { target, signal, host: { clock } } = options;
    this.#options = options;
    this.#sinceMs = options.dateMs();
    this.#slotMs = Math.min(options.intervalMs / MEMBER_SLOTS_PER_INTERVAL, MEMBER_STAGGER_MS_MAX);
    this.#backups = new BackupSet({
      ...options,
      onProgress: () => this.#progressMs = clock.nowMs(),
      onDamaged: ({ message: reason }) => options.onEvent({ kind: "backup_failed", reason }),
    });
    this.#log = new StoredLog(target, () => this.#progressMs = clock.nowMs());
    this.#retention = new Retention({ ...options, backups: this.#backups, log: this.#log });
    this.follower = new LogFollower(options, {
      has: async ({ path }) => await target.sizeBytesOf(path) !== null,
      findEnd: () => this.#mutex.runExclusive(() => this.#listAll()),
      saveBackup: () => this.#mutex.runExclusive(() => this.#saveOwnState()),
      putPiece: (name, chunks) => this.#putPiece(name, chunks),
      onAttempt: (failure) => this.#record("log", failure),
    }, signal);
    signal.addEventListener("abort", () => this.#timer?.cancel());
  }

  /** The newest backup, and the last failure. A backup does not age while the store is unchanged. */
  get state(): BackupState {
    const { intervalMs, dateMs } = this.#options;
    const newest = this.#backups.intact.at(-1);
    const last = newest === undefined ? null : {
      ageMs: Math.max(0, dateMs() - Math.max(newest.takenAtMs, this.#unchangedAtMs)),
      revision: newest.revision,
    };
    return { intervalMs, last, failure: this.#failure?.reason ?? null };
  }

  /** A summary of the target for status reports; null until there is something to report. */
  get summary(): BackupDirectoryJson | null {
    const { target: { isRemote, location }, machine, keep, dateMs } = this.#options;
    const [failure, { behindMs }] = [this.#failure, this.follower];
    if (!this.#isConfirmed && failure === null && behindMs === null) return null;
    // An operator's shell may be in another working directory.
    const absolute = (path: string) => isRemote ? path : resolve(path);
    const { own, others } = this.#backups;
    const damaged = own.filter((backup) => this.#backups.isDamaged(backup));
    return {
      path: absolute(location),
      count: own.length,
      keep,
      shortOfRoom: this.#retention.hasDeletedForSpace,
      others: summarizeOtherStoresBackups(this.#isConfirmed ? others : [], {
        lostPieces: this.#lostPieces,
        lastPieces: this.#log.lastByStore,
        storeId: machine.storeId,
        dateMs: dateMs(),
      }).map((other) => ({ ...other, file: absolute(other.file) })),
      ...damaged.length > 0 &&
        { damaged: { count: damaged.length, file: absolute(damaged.at(-1)!.path) } },
      ...behindMs !== null && { behindMs },
      ...failure !== null && { failure: failure.reason },
      ...failure?.lacksKey && { lacksKey: true },
    };
  }

  get #failure() {
    return this.#failures.log ?? this.#failures.schedule;
  }

  /** Resolves once no backup is being written or deleted. */
  get settled(): Promise<void> {
    return this.#mutex.runExclusive(async () => {});
  }

  /** Starts the schedule: calls `maybeSave` after `delayMs`, and then periodically. */
  start(delayMs = 0): void {
    const { host: { clock }, signal, target } = this.#options;
    this.#timer = clock.setTimer(delayMs, () => {
      void this.maybeSave().then(() => {
        if (signal.aborted) return;
        this.#timer?.cancel();
        const isFailing = this.#failures.schedule !== null;
        this.start(isFailing ? this.#slotMs : Math.min(this.#slotMs, CHECK_INTERVAL_MS_MAX));
      });
      // Each request to a bucket has a time limit of its own.
      if (!target.isRemote) this.#reportHangAfter(DISK_HANG_TIMEOUT_MS);
    });
  }

  /**
   * Saves a backup if one is due, and returns whether it did and nothing failed. It does not throw:
   * a failure is recorded in `state`, unless the node lacks a quorum or is stopping.
   */
  maybeSave(): Promise<boolean> {
    return this.#mutex.runExclusive(() => this.#check()).catch((error) => {
      // Without a quorum no backup is possible. That is not reported here, since other alarms cover
      // it and the age of the last backup grows.
      const lacksQuorum = error instanceof ApiError && error.code !== "internal";
      if (!this.#options.signal.aborted && !lacksQuorum) this.#record("schedule", { error });
      return false;
    });
  }

  /** Reports that the node stops before the target has its last writes, if that is so. */
  reportUnfinishedUpload(): void {
    const error = "The node has stopped before it could confirm the upload of its last writes";
    if (this.follower.isUploading) this.#record("log", { error });
  }

  async #check(): Promise<boolean> {
    const { target, machine, replica, dateMs } = this.#options;
    // A backup without the id of its store could never be attributed to that store.
    if (machine.storeId === null) return false;
    // Without a leader, nothing would come of a listing but its cost.
    if (target.isRemote && replica.status().leaderId === null) return false;
    if (this.#isUnchanged) this.#sinceMs = this.#unchangedAtMs = dateMs();
    const mayRest = target.isRemote && this.#isConfirmed && this.#failures.schedule === null &&
      !this.#backups.needsComparison && !this.#isReviewDue && !this.#isDue;
    if (!mayRest) await this.#refresh();
    const isSaved = this.#isDue && await this.#saveIfStillDue();
    // A slow backup ends in a later interval than its own.
    const isOnSchedule = isSaved || this.#hasCurrent;
    await this.#retention.apply({ rotates: isOnSchedule });
    if (isOnSchedule) this.#record("schedule", null);
    return isSaved;
  }

  /** Lists the target, and finds out whether the store continues the history of what is there. */
  async #refresh(): Promise<void> {
    const { isRemote } = this.#options.target;
    await this.#backups.list();
    await this.#backups.verifyLatest();
    if (isRemote || this.#isReviewDue || this.#lostPieces.length > 0) await this.#listLog();
    try {
      const hasNewPieces = this.#log.foreign.length !== this.#lostPieces.length;
      if (!this.#isConfirmed || this.#backups.needsComparison || hasNewPieces) {
        (await this.#capture()).slices.view?.[Symbol.dispose]();
      }
    } finally {
      // The log may have grown into the space of the backups, with or without a quorum.
      if (this.#backups.own.length > 0) await this.#retention.freeSpaceFor(0);
    }
    await this.#backups.updateMarks();
  }

  get #isReviewDue(): boolean {
    const { target, host: { clock } } = this.#options;
    const { atMs, keyId, paths } = this.#reviewed;
    return clock.nowMs() - atMs >= REVIEW_INTERVAL_MS || keyId !== target.keyId ||
      paths !== this.#backups.intact.map(({ path }) => path).join();
  }

  async #listAll(): Promise<StoredPoint | null> {
    await this.#backups.list();
    return await this.#listLog();
  }

  /**
   * Lists the log, and returns the newest state that a restore reaches; null if the log needs a new
   * backup. If that is less than the node has uploaded, it uploads the rest again.
   *
   * @throws {BackupKeyError} if the node cannot open the newest backup or the newest piece
   */
  async #listLog(): Promise<StoredPoint | null> {
    const { machine, target, host: { clock } } = this.#options;
    const uploaded = this.follower.end;
    const newest = (await this.#log.list(machine.storeId!)).at(-1);
    const locked = this.#backups.locked ?? (newest?.key === "unknown" ? newest : undefined);
    if (locked !== undefined) {
      this.follower.forget();
      throw new BackupKeyError(locked.path);
    }
    await this.#backups.verifyLatest();
    await this.#retention.measure();
    this.#updateLog();
    const paths = this.#backups.intact.map(({ path }) => path).join();
    this.#reviewed = { atMs: clock.nowMs(), keyId: target.keyId, paths };
    const { end } = this.#log;
    if ((end?.index ?? 0) < (uploaded?.index ?? 0)) this.follower.forget();
    return end;
  }

  #updateLog(): void {
    const { replica, machine: { revision } } = this.#options;
    const point = replica.capture(() => [])?.point;
    if (point === undefined) throw new ApiError("no_leader", "The node is installing a snapshot.");
    this.#log.update(chainPointOf(point, { revision, timeMs: 0 }), this.#backups.points);
  }

  /** Whether a bucket has a backup of the present revision, and so needs no further one. */
  get #isUnchanged(): boolean {
    const { target, machine } = this.#options;
    return target.isRemote && this.#backups.intact.at(-1)?.revision === machine.revision;
  }

  /** Whether the target has a backup of the current interval, or needs none. */
  get #hasCurrent(): boolean {
    const { intervalMs, dateMs } = this.#options;
    const current = Math.floor(dateMs() / intervalMs);
    return this.#isUnchanged ||
      this.#backups.intact.some(({ takenAtMs }) => Math.floor(takenAtMs / intervalMs) === current);
  }

  get #isDue(): boolean {
    const { service, replica, intervalMs, dateMs } = this.#options;
    const members = service.members();
    const place = members.findIndex(({ id }) => id === service.nodeId);
    const isFirst = replica.role === "leader" || members.length === 1;
    // A new key begins with a backup, so that the earlier one can be dropped some day.
    if (isFirst && (this.#retention.isLogTooLong || this.#backups.hasEarlierKey)) return true;
    const slot = isFirst ? 0 : 1 + place % (MEMBER_SLOTS_PER_INTERVAL - 1);
    const waitedMs = Math.min(
      dateMs() % intervalMs,
      Math.abs(dateMs() - this.#sinceMs),
    );
    return place >= 0 && waitedMs >= slot * this.#slotMs && !this.#hasCurrent;
  }

  /** Returns the state after a linearizable read, and compares the listed files with it. */
  async #capture(): Promise<StoreView> {
    const view = await this.#options.admin.capture({ timeoutMs: STATE_CAPTURE_TIMEOUT_MS });
    this.#isConfirmed = true;
    this.#backups.compareWith(view);
    this.#log.update(chainPointOf(view.point, { ...view, timeMs: 0 }), this.#backups.points);
    this.#lostPieces = this.#log.foreign;
    return view;
  }

  async #saveIfStillDue(): Promise<boolean> {
    const { dateMs, replica } = this.#options;
    const startMs = dateMs();
    const view = await this.#capture();
    using _ = view.slices.view;
    // The node has caught up now, so it may recognize an existing backup as that of this interval.
    if (!this.#isDue) return false;
    // A slow node may lack what was written during its read, so its state must not get a later date.
    const currentAtMs = Math.max(startMs, Math.ceil(replica.appliedTimeMs));
    await this.#save(view, Math.min(currentAtMs, dateMs()));
    return true;
  }

  /** Saves the state that the node has applied, which it can do even while it stops. */
  async #saveOwnState(): Promise<StoredPoint | null> {
    // The schedule may have written one while this call waited for it.
    const end = await this.#listAll();
    if (end !== null && end.index > (this.follower.end?.index ?? 0)) return end;
    const { captureOwn, replica, dateMs, skewMs } = this.#options;
    const view = captureOwn();
    if (view === null) return null;
    using _ = view.slices.view;
    const isCurrent = replica.role === "leader" && view.point.last.term === replica.status().term;
    if (isCurrent) return await this.#save(view, dateMs());
    // A former or a very new leader may lack later writes, so its last entry gives the date.
    if (replica.appliedTimeMs === 0) return null;
    return await this.#save(view, Math.min(Math.ceil(replica.appliedTimeMs + skewMs()), dateMs()));
  }

  async #save(
    { point, revision, storeId, slices }: StoreView,
    takenAtMs: number,
  ): Promise<StoredPoint | null> {
    const { service, clusterId, sizeBytesMax, target, onEvent } = this.#options;
    const identity = { clusterId, nodeId: service.nodeId as NodeId };
    const header = { identity, takenAtMs, revision, point };
    const sizeBytes = sizeBytesMax();
    // A node that was behind did not know the latest backup for its own.
    await this.#backups.verifyLatest();
    await target.prepare(storeId!);
    await this.#retention.prepareForBackup(sizeBytes);
    try {
      const file = await this.#backups.write(header, { storeId: storeId!, slices });
      onEvent({ kind: "backup_saved", file, revision });
    } catch (error) {
      // A view can end for the lack of space on another volume. Its reason becomes a part of sentences.
      if (slices.view?.failure) throw new Error(slices.view.failure.message.replace(/\.$/, ""));
      // The free space was unknown or has shrunk, so the next attempt needs more.
      if (error instanceof NoSpaceError || isOutOfSpace(error)) {
        await this.#retention.removeOldest();
      }
      throw error;
    }
    return await this.#listLog();
  }

  async #putPiece(name: string, chunks: readonly Uint8Array[]): Promise<StoredPoint> {
    const { target } = this.#options;
    const piece = parsePieceNames([{ name }], target.location)[0]!;
    if (await this.#retention.spareBytes() < piece.sizeBytes) {
      await this.#mutex.runExclusive(() => this.#retention.requireSpaceFor(piece.sizeBytes));
    }
    await target.put(piece.path, chunks);
    this.#log.add(piece);
    return piece;
  }

  #reportHangAfter(delayMs: number): void {
    const { clock } = this.#options.host;
    this.#timer = clock.setTimer(delayMs, () => {
      const leftMs = this.#progressMs + DISK_HANG_TIMEOUT_MS - clock.nowMs();
      if (leftMs > 0) return this.#reportHangAfter(leftMs);
      const error = `The disk has not responded for ${DISK_HANG_TIMEOUT_MS / 1_000} s`;
      this.#record("schedule", { error });
    });
  }

  /** Records the outcome of an attempt, and reports a failure unless that is known. */
  #record(work: "schedule" | "log", failure: { readonly error: unknown } | null): void {
    if (failure === null) return void (this.#failures[work] = null);
    const { names, target } = this.#options;
    const reason = `${describeTargetFailure(failure.error, names)}, in "${target.location}"`;
    const isKnown = Object.values(this.#failures).some((known) => known?.reason === reason);
    this.#failures[work] = { reason, lacksKey: failure.error instanceof BackupKeyError };
    if (!isKnown) this.#options.onEvent({ kind: "backup_failed", reason });
  }
}

/**
 * The number of time slots per backup interval. Each member uses one, so that members that share a
 * target do not all write a backup.
 */
const MEMBER_SLOTS_PER_INTERVAL = 10;
const MEMBER_STAGGER_MS_MAX = 60_000;
/** The longest time between two checks of the schedule, unless the last attempt has failed. */
const CHECK_INTERVAL_MS_MAX = 5_000;
/** The longest time between two listings of the log, and so of an idle bucket. */
const REVIEW_INTERVAL_MS = 3_600_000;
const STATE_CAPTURE_TIMEOUT_MS = 10_000;
/**
 * A backup counts as failed if the disk has not responded for this long. It is more than twice
 * `STATE_CAPTURE_TIMEOUT_MS`, since an attempt may wait for two linearizable reads.
 */
const DISK_HANG_TIMEOUT_MS = 30_000;
