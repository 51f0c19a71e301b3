// Carries out the tasks of a replica that read its log or a stored snapshot. Reads and writes have
// separate queues. Each kind of file is read one task at a time, so that these tasks block at most two
// threads. core/raft/log/stalled_disk.ts says how the replica goes on meanwhile.

import { errorMessageOf, LIMITS, type Storage } from "@raftkv/core";
import { isCorrupt, type LogIndex, type NodeId } from "@raftkv/core/raft";
import type { Input, StorageTask } from "@raftkv/core/replica";
import { isUnrelatedToDisk, RetryableReadError } from "@raftkv/storage";
import { sleep } from "../host/clock.ts";
import type { Clock } from "../host/host.ts";
import type { DiskReads, FileReads } from "../flow/disk_reads.ts";

type ReadTask = Extract<StorageTask, { kind: "read_entries" | "read_chunk" }>;

interface StorageReadsOptions {
  readonly store: Pick<Storage, "readEntries" | "readSnapshot" | "checkInPlace">;
  readonly clock: Clock;
  readonly reads: DiskReads;
  readonly isStopped: () => boolean;
  readonly push: (input: Input) => void;
  /** Called with an error that must end the node. */
  readonly onFatal: (error: unknown) => void;
}

/** The pause after a read has failed for a reason that says nothing about the disk. */
const RETRY_MS = 500;

/** The queues of reads of one node. */
export class StorageReads {
  readonly #options: StorageReadsOptions;
  /** The tails of the two queues. */
  readonly #last = { read_entries: Promise.resolve(), read_chunk: Promise.resolve() };
  readonly #unfinished = new Set<ReadTask>();

  constructor(options: StorageReadsOptions) {
    this.#options = options;
  }

  /** Resolves when all tasks so far have ended. */
  get settled(): Promise<unknown> {
    return Promise.all(Object.values(this.#last));
  }

  /** Whether a read for this peer is pending. */
  isAwaitedBy(peer: NodeId): boolean {
    return this.#unfinished.values()
      .some((task) => peer === (task.kind === "read_chunk" ? task.to : task.reader.peer));
  }

  /** Queues a task, whose result goes to the replica. */
  add(task: ReadTask): void {
    // The leader repeats the task for a chunk until the follower has it. While the disk hangs, the
    // copies would pile up.
    if (this.#unfinished.values().some((other) => isSameChunk(task, other))) return;
    const { isStopped, push, onFatal } = this.#options;
    this.#unfinished.add(task);
    this.#last[task.kind] = this.#last[task.kind].then(async () => {
      try {
        if (isStopped()) return;
        push(await (task.kind === "read_chunk" ? this.#readChunk(task) : this.#readEntries(task)));
      } catch (error) {
        if (!(error instanceof RetryableReadError)) onFatal(error);
      } finally {
        this.#unfinished.delete(task);
      }
    });
  }

  /** Reads one chunk of a stored snapshot; null if that was deleted. */
  readSnapshot(index: LogIndex, offsetBytes: number): Promise<Uint8Array | null> {
    const { store, reads: { snapshot } } = this.#options;
    const read = () => store.readSnapshot(index, offsetBytes, LIMITS.snapshotChunkBytes);
    return snapshot.track(this.#retry(read, snapshot));
  }

  /** Rejects if the log's files were deleted or replaced. A read that fails is only reported. */
  async checkInPlace(): Promise<void> {
    const { store, reads: { log } } = this.#options;
    try {
      await store.checkInPlace?.();
    } catch (error) {
      if (!(error instanceof RetryableReadError)) throw error;
      report(error, log);
    }
  }

  async #readChunk(
    { to, meta, offsetBytes }: Extract<ReadTask, { kind: "read_chunk" }>,
  ): Promise<Input> {
    const { index } = meta.last;
    const data = await this.readSnapshot(index, offsetBytes);
    return { kind: "chunk_read", to, index, chunk: data && { meta, offsetBytes, data } };
  }

  async #readEntries(task: Extract<ReadTask, { kind: "read_entries" }>): Promise<Input> {
    const { store, reads: { log } } = this.#options;
    const entries = await log.track(this.#retry(() => store.readEntries(task), log));
    const lost = entries.find(isCorrupt);
    if (lost !== undefined) {
      log.onFailed(`Entry ${lost.index} is unreadable or fails its checksum`, { isDamage: true });
    }
    return { kind: "entries_read", reader: task.reader, entries };
  }

  /**
   * Repeats a read while its error says nothing about the disk. To the replica, the disk seems to hang
   * meanwhile.
   *
   * @throws {RetryableReadError} only if the node has stopped
   */
  async #retry<Result>(read: () => Promise<Result>, reads: FileReads): Promise<Result> {
    const { clock, isStopped } = this.#options;
    for (;;) {
      try {
        return await read();
      } catch (error) {
        if (!(error instanceof RetryableReadError) || isStopped()) throw error;
        report(error, reads);
        await sleep(clock, RETRY_MS);
      }
    }
  }
}

function report({ cause }: RetryableReadError, reads: FileReads): void {
  reads.onFailed(errorMessageOf(cause), { isDamage: !isUnrelatedToDisk(cause) });
}

function isSameChunk(one: ReadTask, other: ReadTask): boolean {
  return one.kind === "read_chunk" && other.kind === "read_chunk" && one.to === other.to &&
    one.meta.last.index === other.meta.last.index && one.offsetBytes === other.offsetBytes;
}
