// Watches the disk operations that a write can wait for. This is the list of them:
//
// | Work                    | Operations                           | A write waits for it                  |
// | ----------------------- | ------------------------------------ | ------------------------------------- |
// | batch of the log        | write, preallocation, truncate, sync | always                                |
// | new segment             | create, sync, rename, directory sync | in the batch that begins it           |
// | received snapshot       | the same, reads, removals            | until it is installed                 |
// | the node's own snapshot | the same, removal of the oldest      | once the log has outgrown it          |
// | compaction              | removal, directory sync              | on a full disk, or in an installation |
// | reserved space          | create, sync, truncate, rename       | after the disk was full               |
// | applied record          | create, sync, rename, directory sync | only a stop does                      |
// | scratch file            | free space, create, write, sync, cut | once a snapshot keeps too much memory |
// | reads                   | of log, snapshot and scratch file    | to apply, or to bring a follower up   |
//
// The store reaches the disk only through `watchVfs`, and the scratch file through `watchUnnamed`, so
// a new operation of theirs is watched without further code. Reads have their own trackers in
// disk_reads.ts, because a node gets around them in other ways. server/monitor/stalls.ts applies the
// same rule to all: five seconds without progress are a stall.
//
// `File.writeAt` blocks the thread. If it hangs, so do the heartbeats and `/livez`.
//
// No write waits for a backup target, the audit log, the marker files, the measurement of the
// directory's size, or the check that the log is still in place. They are not watched here.

import type { Directory, File, Vfs } from "@raftkv/storage";
import type { Clock, UnnamedFile } from "../host/host.ts";

/** An unfinished operation. */
export interface DiskOperation {
  /** Identifies the operation. It changes when the operation advances. */
  readonly step: number;
  /** Names the operation in a sentence, such as `a sync of snapshot.saving`. */
  readonly name: string;
}

/** Tracks the unfinished operations on a node's data directory. */
export class DiskOperations {
  readonly #clock: Pick<Clock, "nowMs">;
  /** The operations in the order of their last progress. */
  readonly #pending = new Set<{ step: number; readonly name: string }>();
  #lastStep = 0;
  #blockedMs = 0;

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  /** The operation that has made no progress for the longest time; null if none is pending. */
  get oldest(): DiskOperation | null {
    return this.#pending.values().next().value ?? null;
  }

  /** The total time for which writes have blocked the thread. */
  get blockedMs(): number {
    return this.#blockedMs;
  }

  /** Counts an operation as pending until it ends. One of several steps calls `onStep` after each. */
  track<Result>(name: string, begin: (onStep: () => void) => Promise<Result>): Promise<Result> {
    const operation = { step: ++this.#lastStep, name };
    const onEnd = () => this.#pending.delete(operation);
    const result = begin(() => {
      operation.step = ++this.#lastStep;
      if (onEnd()) this.#pending.add(operation);
    });
    this.#pending.add(operation);
    result.then(onEnd, onEnd);
    return result;
  }

  /** Returns a file system whose operations are tracked, except those of files that are only read. */
  watchVfs(vfs: Vfs): Vfs {
    return {
      openDirectory: async (path) => {
        const directory = await vfs.openDirectory(path);
        return directory && this.#watchDirectory(directory);
      },
      createDirectory: async (path) => this.#watchDirectory(await vfs.createDirectory(path)),
    };
  }

  /** Tracks the creation of the scratch file, and its operations other than reads. */
  async watchUnnamed(open: () => Promise<UnnamedFile>): Promise<UnnamedFile> {
    const file = await this.track("the creation of the scratch file", open);
    return {
      readers: file.readers,
      writeAt: (offsetBytes, bytes) =>
        this.track("a write of the scratch file", () => file.writeAt(offsetBytes, bytes)),
      sync: () => this.track("a sync of the scratch file", () => file.sync()),
      truncate: (sizeBytes) =>
        this.track("a truncation of the scratch file", () => file.truncate(sizeBytes)),
      close: () => file.close(),
    };
  }

  #watchDirectory(directory: Directory): Directory {
    const watch = async (verb: string, name: string, open: () => Promise<File>) =>
      this.#watchFile(await this.track(`the ${verb} of ${name}`, open), name);
    return {
      path: directory.path,
      tryLock: (name) => directory.tryLock(name),
      ...directory.fileId && { fileId: directory.fileId.bind(directory) },
      list: () => this.track("a listing of the data directory", () => directory.list()),
      sync: () => this.track("a sync of the data directory", () => directory.sync()),
      create: (name) => watch("creation", name, () => directory.create(name)),
      open: (name, mode) =>
        mode === "read"
          ? directory.open(name, mode)
          : watch("opening", name, () => directory.open(name, mode)),
      rename: (from, to) => this.track(`the renaming of ${from}`, () => directory.rename(from, to)),
      remove: (name, options) =>
        this.track(
          `the removal of ${name}`,
          (onStep) => directory.remove(name, options && { ...options, onStep }),
        ),
    };
  }

  #watchFile(file: File, name: string): File {
    const [read, sync] = [`a read of ${name}`, `a sync of ${name}`];
    return {
      sizeBytes: () => this.track(read, () => file.sizeBytes()),
      readAt: (offsetBytes, target) => this.track(read, () => file.readAt(offsetBytes, target)),
      writeAt: (offsetBytes, bytes) => {
        const startMs = this.#clock.nowMs();
        file.writeAt(offsetBytes, bytes);
        this.#blockedMs += this.#clock.nowMs() - startMs;
      },
      truncate: (sizeBytes) =>
        this.track(`a truncation of ${name}`, () => file.truncate(sizeBytes)),
      syncData: () => this.track(sync, () => file.syncData()),
      close: () => file.close(),
    };
  }
}
