// Writes backups on a schedule, and deletes the oldest when they are too many or space is short.
//
// Time is divided into intervals, and a node writes a backup if its directory has none of the
// current one. Each member has its own time slot, so those that share a directory write one backup
// in all. A node that restarts continues the schedule from the names of the files.

import { resolve } from "node:path";
import { ApiError, type BackupDirectoryJson } from "@raftkv/core/api";
import {
  haveDifferentClusterIds,
  isIndexOfRestoredStore,
  type RunningStore,
} from "@raftkv/core/identity";
import type { BackupState, NodeId } from "@raftkv/core/raft";
import type { ContentStatus } from "@raftkv/core/replica";
import { isOutOfSpace, NoSpaceError } from "@raftkv/storage";
import type { BackupConfig } from "../config/backup_settings.ts";
import type { Host, Timer } from "../host/host.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import type { AdminService, ServingNode, StoreView } from "../service/services.ts";
import { type BackedUpStateMachine, BackupDirectory } from "./directory.ts";
import { byRevision, type ScheduledBackup } from "./files.ts";
import { summarizeOtherStoresBackups } from "./other_stores.ts";
import { type DataDirectorySpaceNeeds, spareBytesBesideData } from "./disk_space.ts";
import { storesOf } from "./stores.ts";

interface ScheduledBackupsOptions extends BackupConfig {
  readonly service: Pick<ServingNode, "nodeId" | "clusterId" | "members">;
  readonly admin: Pick<AdminService, "capture">;
  readonly machine: BackedUpStateMachine;
  readonly contents: ContentStatus;
  /**
   * Returns an estimate of the disk space that a backup needs. It is called after the state has
   * been captured.
   */
  readonly sizeBytesMax: () => number;
  /** Returns the needs of the data directory; null if the node has none. */
  readonly dataNeeds: () => DataDirectorySpaceNeeds | null;
  readonly host: Host;
  readonly onEvent: (event: NodeEvent) => void;
}

/** Runs the backup schedule of one node: writes a backup in each interval, and deletes old ones. */
export class ScheduledBackups {
  readonly #options: ScheduledBackupsOptions;
  readonly #directory: BackupDirectory;
  readonly #stopped = new AbortController();
  readonly #startedMs: number;
  /**
   * The delay between the time slots of two members within an interval, and before a failed attempt
   * is retried.
   */
  readonly #slotMs: number;
  /**
   * Whether the store was restored or recovered, and when it began. Null until the node has caught
   * up with a majority, since before that it may not know its store's id.
   */
  #origin: Pick<RunningStore, "isRestored" | "sinceMs"> | null = null;
  #failure: string | null = null;
  /**
   * Whether backups were deleted for lack of space, and the directory has had fewer than `keep`
   * since.
   */
  #hasDeletedForSpace = false;
  /** The monotonic time at which the disk last responded. */
  #progressMs = 0;
  #timer: Timer | undefined;
  #running: Promise<void> = Promise.resolve();

  constructor(options: ScheduledBackupsOptions) {
    const { clock } = options.host;
    this.#options = options;
    this.#startedMs = clock.dateMs();
    this.#slotMs = Math.min(options.intervalMs / MEMBER_SLOTS_PER_INTERVAL, MEMBER_STAGGER_MS_MAX);
    this.#directory = new BackupDirectory({
      ...options,
      signal: this.#stopped.signal,
      onProgress: () => this.#progressMs = clock.nowMs(),
      onDamaged: ({ message: reason }) => options.onEvent({ kind: "backup_failed", reason }),
    });
  }

  /** The newest backup, and the last failure. */
  get state(): BackupState {
    const { intervalMs, host: { clock } } = this.#options;
    const newest = this.#validBackups.at(-1);
    const last = newest === undefined
      ? null
      : { ageMs: Math.max(0, clock.dateMs() - newest.takenAtMs), revision: newest.revision };
    return { intervalMs, last, failure: this.#failure };
  }

  /**
   * A summary of the backup directory for status reports; null until the node can tell its own
   * backups from others.
   */
  get directory(): BackupDirectoryJson | null {
    if (this.#origin === null) return null;
    const { service: { clusterId }, machine, directory, keep, host: { clock } } = this.#options;
    const { own } = this.#directory;
    const { storeId, revision } = machine;
    const running = { ...this.#origin, clusterId, storeId, revision, backups: own };
    // While the store has no id, such backups were written by members that share the directory.
    const isOfPeer = (backup: ScheduledBackup) =>
      storeId === null && backup.storeId === null && !haveDifferentClusterIds(backup, running) &&
      backup.takenAtMs >= this.#startedMs;
    const others = this.#directory.others.filter((backup) => !isOfPeer(backup));
    const damaged = own.filter((backup) => this.#directory.isDamaged(backup));
    const latestDamaged = damaged.at(-1);
    return {
      // An operator's shell may be in another working directory.
      path: resolve(directory),
      count: own.length,
      keep,
      shortOfRoom: this.#hasDeletedForSpace,
      others: summarizeOtherStoresBackups(others, {
        running,
        directory: this.#directory,
        dateMs: clock.dateMs(),
      }),
      ...latestDamaged && { damaged: { count: damaged.length, file: resolve(latestDamaged.path) } },
    };
  }

  /**
   * Starts the schedule: calls {@linkcode ScheduledBackups.maybeSave} after `delayMs`, and then
   * periodically.
   */
  start(delayMs = 0): void {
    this.#timer = this.#options.host.clock.setTimer(delayMs, () => {
      this.#running = this.maybeSave().then(() => {
        if (this.#stopped.signal.aborted) return;
        this.#timer?.cancel();
        this.start(
          this.#failure === null ? Math.min(this.#slotMs, CHECK_INTERVAL_MS_MAX) : this.#slotMs,
        );
      });
      this.#reportHangAfter(DISK_HANG_TIMEOUT_MS);
    });
  }

  /**
   * Ends the schedule, and aborts a backup in progress. It waits at most `SHUTDOWN_WAIT_MS_MAX` for a hung
   * disk.
   */
  async stop(): Promise<void> {
    this.#stopped.abort();
    this.#timer?.cancel();
    const late = Promise.withResolvers<void>();
    const timer = this.#options.host.clock.setTimer(SHUTDOWN_WAIT_MS_MAX, late.resolve);
    await Promise.race([this.#running, late.promise]);
    timer.cancel();
  }

  /**
   * Saves a backup if one is due, and returns whether it did and nothing failed. It does not throw:
   * a failure is recorded in `state`, unless the node lacks a quorum or is stopping.
   */
  async maybeSave(): Promise<boolean> {
    try {
      await this.#refreshDirectory();
      const isSaved = this.#isDue && await this.#save();
      if (isSaved || this.#hasCurrent) {
        await this.#prune();
        this.#failure = null;
      }
      return isSaved;
    } catch (error) {
      // Without a quorum no backup is possible. That is not reported here, since other alarms cover
      // it and the age of the last backup grows.
      const lacksQuorum = error instanceof ApiError && error.code !== "internal";
      if (this.#stopped.signal.aborted || lacksQuorum) return false;
      this.#fail(describeBackupFailure(error));
      return false;
    }
  }

  /**
   * Refreshes what is known about the directory: which backups it has, whether the store continues
   * their history, and which is the newest intact one of each store.
   */
  async #refreshDirectory(): Promise<void> {
    await this.#directory.list();
    try {
      if (this.#origin === null || this.#directory.needsComparison) {
        (await this.#capture()).slices.view?.[Symbol.dispose]();
      }
    } finally {
      // The log may have grown into the space of the backups, with or without a quorum.
      if (this.#directory.own.length > 1) await this.#freeSpaceFor(0);
    }
    await this.#directory.updateMarks();
    await this.#directory.verifyLatest(this.#validBackups);
    for (const { backups } of storesOf(this.#directory.others)) {
      await this.#directory.verifyLatest(backups);
    }
  }

  /**
   * The backups that count when deciding whether a new one is due. While the store has no id,
   * backups of the same cluster that are not ahead of it are assumed to be its own.
   */
  get #validBackups(): readonly ScheduledBackup[] {
    const { service: { clusterId }, machine } = this.#options;
    const { own, others } = this.#directory;
    const trusted = machine.storeId !== null
      ? []
      : others.filter((backup) =>
        !haveDifferentClusterIds(backup, { clusterId }) && backup.revision <= machine.revision
      );
    return [...trusted, ...own].filter((backup) => !this.#directory.isDamaged(backup))
      .sort(byRevision);
  }

  /** Whether the directory has a backup of the current interval. */
  get #hasCurrent(): boolean {
    const { intervalMs, host: { clock } } = this.#options;
    const current = Math.floor(clock.dateMs() / intervalMs);
    return this.#validBackups.some(({ takenAtMs }) =>
      Math.floor(takenAtMs / intervalMs) === current
    );
  }

  get #isDue(): boolean {
    const { service, machine, intervalMs, host: { clock } } = this.#options;
    const runningMs = Math.abs(clock.dateMs() - this.#startedMs);
    // A new store gets its id once all members have connected. Wait for that, because a backup
    // without the id can never be attributed to the store with certainty.
    if (machine.storeId === null && runningMs < Math.min(intervalMs, STORE_ID_WAIT_MS_MAX)) {
      return false;
    }
    const slot = service.members().findIndex(({ id }) => id === service.nodeId) %
      MEMBER_SLOTS_PER_INTERVAL;
    const waitedMs = Math.min(clock.dateMs() % intervalMs, runningMs);
    return slot >= 0 && waitedMs >= slot * this.#slotMs && !this.#hasCurrent;
  }

  /** Returns the state after a linearizable read, and compares the listed backups with it. */
  async #capture(): Promise<StoreView> {
    const view = await this.#options.admin.capture({ timeoutMs: STATE_CAPTURE_TIMEOUT_MS });
    const { last, history } = view.point;
    this.#origin = { isRestored: isIndexOfRestoredStore(last.index), sinceMs: history?.sinceMs };
    this.#directory.compareWith(view);
    return view;
  }

  async #save(): Promise<boolean> {
    const { service, sizeBytesMax, host, onEvent } = this.#options;
    const { point, revision, storeId, slices } = await this.#capture();
    using _ = slices.view;
    // The node has caught up now, so it may recognize an existing backup as that of this interval.
    if (this.#hasCurrent) return false;
    const identity = { clusterId: service.clusterId, nodeId: service.nodeId as NodeId };
    const header = { identity, takenAtMs: host.clock.dateMs(), revision, point };
    const sizeBytes = sizeBytesMax();
    const draft = await this.#directory.newDraft();
    if (!await this.#freeSpaceFor(sizeBytes)) throw new Error(NO_SPACE_MESSAGE);
    try {
      const file = await this.#directory.write(header, { storeId, slices, draft });
      onEvent({ kind: "backup_saved", file, revision });
      return true;
    } catch (error) {
      // A view can end for the lack of space on another volume. Its reason becomes a part of sentences.
      if (slices.view?.failure) throw new Error(slices.view.failure.message.replace(/\.$/, ""));
      // The free space was unknown or has shrunk. Delete the oldest backup, so that the next
      // attempt has its space.
      if (error instanceof NoSpaceError || isOutOfSpace(error)) await this.#removeOldestForSpace();
      throw error;
    }
  }

  /**
   * Deletes the oldest backups until the data directory has the space it needs, and `sizeBytes`
   * more are free. Returns whether that succeeded. If it cannot succeed, deletes only what the data
   * directory needs.
   */
  async #freeSpaceFor(sizeBytes: number): Promise<boolean> {
    const { directory, host: { disk }, dataNeeds, keep } = this.#options;
    let spareBytes = await spareBytesBesideData(directory, { disk, data: dataNeeds() });
    if (spareBytes >= sizeBytes) return true;
    const sizes = new Map<ScheduledBackup, number>();
    for (const backup of await this.#directory.deletable("space")) {
      sizes.set(backup, await this.#directory.sizeBytesOf(backup));
    }
    const fits = sizes.values().reduce((sum, size) => sum + size, spareBytes) >= sizeBytes;
    for (const [backup, freedBytes] of sizes) {
      if (spareBytes >= (fits ? sizeBytes : 0)) break;
      await this.#directory.remove(backup);
      spareBytes += freedBytes;
      this.#hasDeletedForSpace = this.#directory.own.length < keep;
    }
    return fits;
  }

  async #removeOldestForSpace(): Promise<void> {
    const [oldest] = await this.#directory.deletable("space");
    if (oldest === undefined) return;
    await this.#directory.remove(oldest);
    this.#hasDeletedForSpace = true;
  }

  async #prune(): Promise<void> {
    // A new file has appeared while the node wrote its own. Delete nothing until the next check has
    // compared it with the store.
    if (this.#directory.needsComparison) return;
    const excess = this.#directory.rotated.length - this.#options.keep;
    if (excess >= 0) this.#hasDeletedForSpace = false;
    if (excess <= 0) return;
    const deletable = await this.#directory.deletable("rotation");
    for (const backup of deletable.slice(0, excess)) await this.#directory.remove(backup);
  }

  #reportHangAfter(delayMs: number): void {
    const { clock } = this.#options.host;
    this.#timer = clock.setTimer(delayMs, () => {
      const leftMs = this.#progressMs + DISK_HANG_TIMEOUT_MS - clock.nowMs();
      if (leftMs > 0) this.#reportHangAfter(leftMs);
      else this.#fail(`The disk has not responded for ${DISK_HANG_TIMEOUT_MS / 1_000} s`);
    });
  }

  #fail(cause: string): void {
    const reason = `${cause}, in "${this.#options.directory}"`;
    if (reason !== this.#failure) this.#options.onEvent({ kind: "backup_failed", reason });
    this.#failure = reason;
  }
}

function describeBackupFailure(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  // On Windows, only the name of the error shows this cause.
  if (error.name === "NotADirectory" || "code" in error && error.code === "ENOTDIR") {
    return "Not a directory: --backup-dir names a file, or a path below one";
  }
  // Drop the system call and the path that Deno appends, since the path differs for each attempt.
  return error.message.split(/: \w+ '/)[0]!;
}

const NO_SPACE_MESSAGE =
  "Skipped: A backup would fill the disk, or take the space that the log needs";

/**
 * The number of time slots per backup interval. Each member uses one, so that members that share a
 * directory do not all write a backup.
 */
const MEMBER_SLOTS_PER_INTERVAL = 10;
const MEMBER_STAGGER_MS_MAX = 60_000;
/**
 * The longest time between two checks of the backup directory, unless the last attempt has failed.
 */
const CHECK_INTERVAL_MS_MAX = 5_000;
const STATE_CAPTURE_TIMEOUT_MS = 10_000;
const STORE_ID_WAIT_MS_MAX = 60_000;
/**
 * A backup counts as failed if the disk has not responded for this long. It is more than twice
 * `STATE_CAPTURE_TIMEOUT_MS`, since an attempt may wait for two linearizable reads.
 */
const DISK_HANG_TIMEOUT_MS = 30_000;
const SHUTDOWN_WAIT_MS_MAX = 5_000;
