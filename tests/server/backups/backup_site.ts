// A store, a clock and a disk for the schedule of backups.

import { assert } from "@std/assert";
import { keyFromText, KvStateMachine, usedBytesOf } from "@raftkv/core/kv";
import {
  configurationOf,
  type LogIndex,
  type NodeId,
  type SnapshotPoint,
  type Term,
} from "@raftkv/core/raft";
import type { ContentStatus } from "@raftkv/core/replica";
import type { NodeEvent } from "@raftkv/server";
import { listScheduled } from "@raftkv/server/backup-files";
import type { DataDirectorySpaceNeeds } from "../../../server/backups/disk_space.ts";
import { DirectoryTarget } from "../../../server/backups/directory_target.ts";
import { type BackedUpNode, ScheduledBackups } from "../../../server/backups/schedule.ts";
import type { BackupConfig } from "../../../server/config/backup_settings.ts";
import type { Disk } from "../../../server/host/host.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import type { StoreView } from "../../../server/service/services.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { Log } from "../../core/kv/apply.ts";
import { ManualClock } from "../../support/host.ts";
import { FLAG_NAMES } from "../../../server/config/setting_names.ts";

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;

/** The ids of stores. */
export const [FIRST, SECOND] = ["1".repeat(16), "2".repeat(16)];

const MEMBERS = ["n1", "n2", "n3"].map((id) => ({ id: id as NodeId, url: `http://${id}` }));

/** The state of a cluster. */
export class Store {
  readonly machine = new KvStateMachine();
  readonly #log = new Log();
  /** The index of its last entry. */
  index = 1;
  /** Thrown by the next captures. */
  failure: Error | null = null;

  constructor(id: string | null) {
    if (id !== null) this.identify(id);
  }

  identify(id: string): void {
    this.#log.apply(this.machine, { kind: "set_version", version: 6 });
    this.#log.apply(this.machine, { kind: "set_store_id", id });
  }

  /** Replaces a key, and drops its past. */
  put(sizeBytes = 3, name = "key"): void {
    const [key, value] = [keyFromText(name)!, new Uint8Array(sizeBytes)];
    const { revision } = this.#log.commit(this.machine, {
      kind: "put",
      key,
      value,
      encoding: "bytes",
    });
    this.#log.apply(this.machine, { kind: "compact", revision });
  }

  get point(): SnapshotPoint {
    const last = { index: this.index as LogIndex, term: 1 as Term };
    return { last, configuration: configurationOf(MEMBERS) };
  }

  capture(): Promise<StoreView> {
    if (this.failure !== null) return Promise.reject(this.failure);
    const { revision, storeId } = this.machine;
    return Promise.resolve({
      point: this.point,
      revision,
      storeId,
      slices: this.machine.snapshot(),
    });
  }
}

/** A directory for the backups of a store's members. */
export class BackupSite extends TemporaryDirectory {
  readonly directory = `${this.path}/backups`;
  readonly events: NodeEvent[] = [];
  readonly clock = new ManualClock();
  /** The disk of all schedules. A test may replace its methods. */
  readonly disk: Disk = { ...systemHost.disk };
  readonly contents: ContentStatus = { isCompared: false, agreement: null, difference: null };
  store = new Store(FIRST);
  dataNeeds: DataDirectorySpaceNeeds | null = null;

  /** Returns the schedule of a member of the present store, which n1 leads. Its log does not follow. */
  start(nodeId = "n1", clusterId = "c0ffee"): ScheduledBackups {
    const node = this.node(nodeId, clusterId);
    const target = new DirectoryTarget(this.directory, node.host);
    return new ScheduledBackups({ ...node, target, signal: new AbortController().signal });
  }

  /** Describes such a member. */
  node(nodeId = "n1", clusterId = "c0ffee"): BackedUpNode & BackupConfig {
    const { store, directory, clock, disk } = this;
    const unused = () => {
      throw new Error("The log does not follow");
    };
    return {
      host: { ...systemHost, clock, disk },
      names: FLAG_NAMES,
      directory,
      intervalMs: HOUR_MS,
      keep: 3,
      clusterId,
      service: { nodeId, members: () => MEMBERS },
      admin: store,
      replica: {
        role: nodeId === "n1" ? "leader" : "follower",
        capture: () => ({ point: store.point, slices: [] }),
        durableIndex: 0 as LogIndex,
        appliedTimeMs: 0,
        status: unused,
      },
      store: { readEntries: unused },
      captureOwn: unused,
      isQuiet: unused,
      dateMs: () => clock.dateMs(),
      skewMs: unused,
      mayChange: false,
      machine: store.machine,
      contents: this.contents,
      sizeBytesMax: () => usedBytesOf(store.machine.memory),
      dataNeeds: () => this.dataNeeds,
      onEvent: (event) => this.events.push(event),
    };
  }

  /** Writes a key and has the schedule save a backup, once in each of so many hours. */
  async runHours(backups: ScheduledBackups, hours: number, valueBytes?: number): Promise<void> {
    for (let left = hours; left > 0; left--, this.clock.advance(HOUR_MS)) {
      this.store.put(valueBytes);
      assert(await backups.maybeSave(), backups.state.failure ?? "No backup was due");
    }
  }

  /** Returns the revisions of the backups that have this id of a store. */
  async revisions(id: string | null = FIRST): Promise<number[]> {
    const backups = await listScheduled(this.directory);
    return backups.filter(({ storeId }) => storeId === id).map(({ revision }) => revision);
  }
}
