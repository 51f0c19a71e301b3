/**
 * Writes backups on a schedule, verifies them, and deletes the oldest.
 *
 * Time is divided into intervals, and a node writes a backup if its directory has none of the current
 * one. Members take turns, so those that share a directory write one backup in all. A node that restarts continues the schedule from the names of the files.
 *
 * @module
 */

import { ApiError } from "@raftkv/core/api";
import type { KvStateMachine } from "@raftkv/core/kv";
import type { BackupState, NodeId } from "@raftkv/core/raft";
import { encodeBackup, readBackup } from "@raftkv/storage/backup";
import {
  prepareDraft,
  scheduledAmong,
  type ScheduledBackup,
  scheduledPath,
  writeBackup,
} from "./backup_files.ts";
import type { BackupConfig } from "../config/backup_settings.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import type { KvService } from "../service/kv_service.ts";
import type { Host, Timer } from "../host/host.ts";

/** Dependencies of the schedule. */
export interface ScheduledBackupsOptions extends BackupConfig {
  readonly service: Pick<KvService, "nodeId" | "clusterId" | "members" | "capture">;
  readonly machine: Pick<KvStateMachine, "revision" | "verifier">;
  readonly host: Host;
  readonly onEvent: (event: NodeEvent) => void;
}

/** The backups of one node. */
export class ScheduledBackups {
  readonly #options: ScheduledBackupsOptions;
  readonly #stopped = new AbortController();
  readonly #startedMs: number;
  /** The time between the turns of two members, and between two attempts. */
  readonly #turnMs: number;
  /** The files in the directory at the last look. */
  #listed: readonly ScheduledBackup[] = [];
  #failure: string | null = null;
  #timer: Timer | undefined;
  #running: Promise<void> = Promise.resolve();

  constructor(options: ScheduledBackupsOptions) {
    this.#options = options;
    this.#startedMs = options.host.clock.dateMs();
    this.#turnMs = Math.min(options.intervalMs / TURNS, TURN_MS_MAX);
  }

  /** The newest backup, and the last failure. */
  get state(): BackupState {
    const { intervalMs, host: { clock } } = this.#options;
    const newest = this.#own.at(-1);
    const last = newest === undefined
      ? null
      : { ageMs: Math.max(0, clock.dateMs() - newest.takenAtMs), revision: newest.revision };
    return { intervalMs, last, failure: this.#failure };
  }

  /**
   * The backups of this store. One with a later revision is of a store that was lost, whose empty
   * successor has the same cluster id: it neither counts nor is deleted.
   */
  get #own(): readonly ScheduledBackup[] {
    const { service, machine } = this.#options;
    return this.#listed.filter(({ clusterId, revision }) =>
      clusterId === service.clusterId && revision <= machine.revision
    );
  }

  /** Calls {@linkcode ScheduledBackups.maybeSave} from now on. */
  start(delayMs = 0): void {
    this.#timer = this.#options.host.clock.setTimer(delayMs, () => {
      this.#running = this.maybeSave().then(() => {
        if (this.#stopped.signal.aborted) return;
        this.start(this.#failure === null ? Math.min(this.#turnMs, LOOK_MS_MAX) : this.#turnMs);
      });
    });
  }

  /** Ends the schedule, and abandons a backup in progress. */
  async stop(): Promise<void> {
    this.#stopped.abort();
    this.#timer?.cancel();
    await this.#running;
  }

  /** Saves a backup if one is due. Returns whether it did; a failure becomes a part of the state. */
  async maybeSave(): Promise<boolean> {
    try {
      await this.#list();
      const isSaved = this.#isDue && await this.#save();
      if (isSaved || this.#hasCurrent) {
        await this.#prune();
        this.#failure = null;
      }
      return isSaved;
    } catch (error) {
      // Without a quorum there is nothing to back up. Other alarms say so, and the last backup ages.
      if (!this.#stopped.signal.aborted && !(error instanceof ApiError)) this.#fail(error);
      return false;
    }
  }

  async #list(): Promise<void> {
    const { host, directory } = this.#options;
    try {
      this.#listed = scheduledAmong(await host.disk.list(directory) ?? [], directory);
    } catch (error) {
      this.#listed = [];
      throw error;
    }
  }

  /** Whether the directory has a backup of the current interval. */
  get #hasCurrent(): boolean {
    const { intervalMs, host: { clock } } = this.#options;
    const current = Math.floor(clock.dateMs() / intervalMs);
    return this.#own.some(({ takenAtMs }) => Math.floor(takenAtMs / intervalMs) === current);
  }

  get #isDue(): boolean {
    const { service, intervalMs, host: { clock } } = this.#options;
    const turn = service.members().findIndex(({ id }) => id === service.nodeId) % TURNS;
    const waitedMs = Math.min(
      clock.dateMs() % intervalMs,
      Math.abs(clock.dateMs() - this.#startedMs),
    );
    return turn >= 0 && waitedMs >= turn * this.#turnMs && !this.#hasCurrent;
  }

  async #save(): Promise<boolean> {
    const { service, machine, directory, host, onEvent } = this.#options;
    const { point, revision, slices } = await service.capture({ timeoutMs: CAPTURE_MS_MAX });
    // The node has caught up now, so further files may count.
    if (this.#hasCurrent) return false;
    const identity = { clusterId: service.clusterId, nodeId: service.nodeId as NodeId };
    const header = { identity, takenAtMs: host.clock.dateMs(), revision, point };
    const path = scheduledPath(directory, header);
    await writeBackup(this.#paced(encodeBackup(header, slices)), {
      disk: host.disk,
      path,
      draft: await prepareDraft(directory, host),
      verify: (written) =>
        readBackup(this.#paced(written), { name: path, sink: machine.verifier() }),
    });
    await this.#list();
    onEvent({ kind: "backup_saved", file: path, revision });
    return true;
  }

  async #prune(): Promise<void> {
    const { host, keep } = this.#options;
    for (const { path } of this.#own.slice(0, -keep)) await host.disk.remove(path);
  }

  /** Lets the node encode or decode each piece in a slice of the scheduler. */
  async *#paced(
    pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array> {
    const { scheduler } = this.#options.host;
    for await (const piece of pieces) {
      await scheduler.pause();
      this.#stopped.signal.throwIfAborted();
      yield piece;
      await scheduler.pause();
    }
  }

  #fail(error: unknown): void {
    const message = error instanceof Error ? error.message : String(error);
    // Deno appends the call and its path, which differs for each draft.
    const reason = `${message.split(/: \w+ '/)[0]}, in "${this.#options.directory}"`;
    if (reason !== this.#failure) this.#options.onEvent({ kind: "backup_failed", reason });
    this.#failure = reason;
  }
}

/** The number of members whose turns fit into an interval. */
const TURNS = 10;
const TURN_MS_MAX = 60_000;
/** The longest time between two looks at the directory. */
const LOOK_MS_MAX = 5_000;
const CAPTURE_MS_MAX = 10_000;
