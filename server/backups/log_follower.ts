// Copies the committed log of a leader to one target, at most five seconds late. It reads the log from the
// node's storage, and holds back neither writes nor compaction. If the entries that the target needs
// are gone, it asks for a backup instead.

import type { Storage } from "@raftkv/core";
import { backoffDelayMs } from "@raftkv/core/backoff";
import { type Entry, isCorrupt, type LogIndex, type SnapshotPoint } from "@raftkv/core/raft";
import type { Replica } from "@raftkv/core/replica";
import { type LogPieceHeader, LogPieceWriter } from "@raftkv/storage/log-piece";
import { sleep } from "../host/clock.ts";
import type { Host, Timer } from "../host/host.ts";
import { OBJECT_BYTES } from "./bucket_target.ts";
import {
  type ChainPoint,
  chainPointOf,
  epochOf,
  pieceNameOf,
  type StoredPoint,
} from "./log_chain.ts";

/** The time between two uploads. It sets what a restore loses, and what a bucket costs. */
const UPLOAD_INTERVAL_MS = 5_000;
const RETRY_BACKOFF = { delayMsBase: 1_000, delayMsMax: 30_000 };
/** The entries that are read and encoded between two pauses for other work: so many, or more if small. */
const READ = { entries: 1_024, bytesMin: 262_144 };
const PIECE_CHUNKS_MAX = 8;
const DURABLE_POLL_MS = 50;

/** The node whose log is copied. */
export interface LogSource {
  readonly host: Host;
  readonly clusterId: string;
  readonly replica: Pick<
    Replica<unknown>,
    "role" | "capture" | "durableIndex" | "appliedTimeMs" | "status"
  >;
  readonly store: Pick<Storage, "readEntries">;
  readonly machine: {
    readonly revision: number;
    readonly storeId: string | null;
    readonly stateHash: string;
  };
  /** Whether a command may wait for the next change, as the renewal of a lease does. */
  readonly isQuiet: (payload: Uint8Array) => boolean;
  /** Whether another leader may run a release that applies commands differently. */
  readonly mayChange: boolean;
  /** Returns by how much the date is ahead of the timestamps that this node gives new entries. */
  readonly skewMs: () => number;
}

/** The target of the log. */
interface LogSink {
  /** Whether the target still has a file, as far as it can tell without a request. */
  has(point: StoredPoint): Promise<boolean>;
  /** Lists the target, and returns the newest state of the node's history that a restore reaches. */
  findEnd(): Promise<StoredPoint | null>;
  /** Writes a backup of the present state, and returns that. */
  saveBackup(): Promise<StoredPoint | null>;
  /** Stores a piece, and returns the state at its end. */
  putPiece(name: string, chunks: readonly Uint8Array[]): Promise<StoredPoint>;
  /** Called after each attempt: with its error, or with null. */
  onAttempt(failure: { readonly error: unknown } | null): void;
}

/** The applied state of the node at the start of an upload. */
interface PresentState extends LogPieceHeader {
  readonly storeId: string;
  readonly revision: number;
}

/** Keeps one target up to date while the node leads. */
export class LogFollower {
  readonly #source: LogSource;
  readonly #sink: LogSink;
  readonly #signal: AbortSignal;
  /** The newest state in the target; null until it is listed, or if it has none that the log continues. */
  #end: StoredPoint | null = null;
  /** No entry between `#end` and this index needs an upload. */
  #quietIndex = 0;
  /** The monotonic time up to which the target has all writes; null unless the node leads or just has. */
  #currentAtMs: number | null = null;
  /** The last term in which the node has led. It can date only the entries of that term. */
  #term = 0;
  #failures = 0;
  #timer: Timer | undefined;
  #running: Promise<void> | null = null;

  constructor(source: LogSource, sink: LogSink, signal: AbortSignal) {
    this.#source = source;
    this.#sink = sink;
    this.#signal = signal;
    signal.addEventListener("abort", () => this.#timer?.cancel());
  }

  /** For how long the target may have lacked a write; null unless the node leads. */
  get behindMs(): number | null {
    const { replica, machine, host } = this.#source;
    if (this.#currentAtMs === null || replica.role !== "leader") return null;
    const isCurrent = this.#failures === 0 && this.#end?.revision === machine.revision;
    return isCurrent ? 0 : Math.round(host.clock.nowMs() - this.#currentAtMs);
  }

  /** Whether an upload is in progress, and the target is not known to have all writes. */
  get isUploading(): boolean {
    return this.#running !== null && this.#end?.revision !== this.#source.machine.revision;
  }

  /** The newest state that the node knows to be in the target. */
  get end(): StoredPoint | null {
    return this.#end;
  }

  /** Resolves once no upload is in progress. */
  get settled(): Promise<void> | null {
    return this.#running;
  }

  /** Makes the next upload list the target again, because it lacks something. */
  forget(): void {
    this.#end = null;
  }

  /** Uploads at once if the node has become the leader, or its next snapshot would drop needed entries. */
  review(): void {
    const { replica, machine, host } = this.#source;
    if (replica.role !== "leader" || machine.storeId === null) return;
    const isUrgent = this.#currentAtMs === null || (this.#end !== null && this.#failures === 0 &&
      replica.status().snapshotIndex > Math.max(this.#end.index, this.#quietIndex));
    this.#term = replica.status().term;
    this.#currentAtMs ??= host.clock.nowMs();
    if (isUrgent) void this.#attempt();
  }

  /** Uploads what the node owes as a leader, or a recent one. It never rejects. */
  async flush(): Promise<void> {
    this.review();
    await this.#running;
    if (this.#currentAtMs !== null) await this.#attempt();
  }

  #attempt(): Promise<void> {
    return this.#running ??= this.#uploadAndReschedule().finally(() => this.#running = null);
  }

  async #uploadAndReschedule(): Promise<void> {
    const { host: { clock }, replica } = this.#source;
    const [startMs, wasLeader] = [clock.nowMs(), replica.role === "leader"];
    this.#timer?.cancel();
    const failure = await this.#upload().then(() => null, (error) => ({ error }));
    if (this.#signal.aborted) return;
    this.#failures = failure === null ? 0 : this.#failures + 1;
    // A former leader tries once more, since all members may be stopping. The next leader does the rest.
    this.#sink.onAttempt(wasLeader ? failure : null);
    if (!wasLeader) return void (this.#currentAtMs = this.#end = null);
    if (failure === null) this.#currentAtMs = startMs;
    const delayMs = failure === null
      ? startMs + UPLOAD_INTERVAL_MS - clock.nowMs()
      : backoffDelayMs(RETRY_BACKOFF, this.#failures - 1);
    this.#timer = clock.setTimer(delayMs, () => void this.#attempt());
    this.#timer.keepAlive(false);
  }

  async #upload(): Promise<void> {
    const { replica, machine, mayChange } = this.#source;
    // Any member that shares a directory may delete its log to make room.
    if (this.#end !== null && !await this.#sink.has(this.#end)) this.forget();
    if (this.#end === null) [this.#end, this.#quietIndex] = [await this.#sink.findEnd(), 0];
    const end = this.#end;
    const { storeId, revision, stateHash } = machine;
    if (replica.role === "leader") this.#term = replica.status().term;
    const point = replica.capture(() => [])?.point;
    if (point?.history === undefined || storeId === null) return;
    if (end !== null && revision === end.revision && await this.#isQuietUpTo(point, end)) return;
    // No chain may hold entries that two releases have applied.
    const mayContinue = end !== null &&
      (!mayChange || end.epoch === chainPointOf(point, end).epoch);
    if (mayContinue && await this.#uploadEntries(end, { point, stateHash, storeId, revision })) {
      return;
    }
    this.#end = await this.#sink.saveBackup();
    // Another member's backup may have brought the target forward, but not up to this state.
    const index = this.#end?.index ?? 0;
    if (index > (end?.index ?? 0) && index < point.last.index) await this.#upload();
  }

  async #isQuietUpTo({ last }: SnapshotPoint, end: ChainPoint): Promise<boolean> {
    const { isQuiet } = this.#source;
    this.#quietIndex = Math.max(this.#quietIndex, end.index);
    for await (const entries of this.#read(this.#quietIndex, last.index)) {
      const isNews = ({ kind, payload }: Entry) =>
        kind === "configuration" || (kind === "command" && !isQuiet(payload));
      if (entries.some(isNews)) return false;
      this.#quietIndex = entries.at(-1)!.index;
    }
    return this.#quietIndex >= last.index;
  }

  /** Uploads the entries up to the present state, and returns whether the log had them all. */
  async #uploadEntries(start: ChainPoint, present: PresentState): Promise<boolean> {
    const { last, history } = present.point;
    let previous = start;
    let piece: LogPieceWriter | null = null;
    for await (const entries of this.#read(start.index, last.index)) {
      for (const entry of entries) {
        if (entry.term > this.#term) return true;
        piece ??= new LogPieceWriter(present, OBJECT_BYTES);
        piece.add(entry);
        const endsTerm = entry.term < last.term &&
          history?.terms.some(({ index }) => index === entry.index + 1);
        if (entry.index < last.index && !endsTerm && piece.fullChunks < PIECE_CHUNKS_MAX) continue;
        const stored = await this.#put(piece.finish(), { entry, previous, present });
        if (stored === null) return false;
        this.#end &&= stored;
        [previous, piece] = [stored, null];
      }
    }
    return previous.index >= last.index;
  }

  /** Stores a piece that ends with `entry`. Returns null if the node no longer knows its epoch. */
  async #put(
    chunks: readonly Uint8Array[],
    { entry, previous, present }: { entry: Entry; previous: ChainPoint; present: PresentState },
  ): Promise<StoredPoint | null> {
    const { host, clusterId, skewMs } = this.#source;
    const { point: { last, history }, storeId } = present;
    const terms = history?.terms ?? [];
    const start = terms.find(({ term }) => term === entry.term);
    if (start === undefined || previous.index + 1 < start.index) return null;
    const name = pieceNameOf({
      clusterId,
      storeId,
      index: entry.index,
      epoch: epochOf(start),
      timeMs: Math.max(0, Math.round(entry.timeMs + (entry.term === this.#term ? skewMs() : 0))),
      revision: Math.min(
        present.revision,
        entry.index < last.index ? previous.revision + 1 : Infinity,
      ),
      sizeBytes: chunks.reduce((sum, { length }) => sum + length, 0),
    }, { previous, nonce: host.randomBytes(4).toHex() });
    return await this.#sink.putPiece(name, chunks);
  }

  /** Yields the applied entries after an index, in batches. It ends early where the log lacks one. */
  async *#read(afterIndex: number, last: LogIndex): AsyncGenerator<readonly Entry[]> {
    const { host, replica, store } = this.#source;
    // Until then, the disk may still have the entries of an earlier leader at these indexes.
    while (replica.durableIndex < last) await sleep(host.clock, DURABLE_POLL_MS, this.#signal);
    for (let first = afterIndex + 1 as LogIndex, bytesMax = READ.bytesMin; first <= last;) {
      const entries = await store.readEntries({ first, last, bytesMax });
      if (entries.length === 0 || entries.some(isCorrupt)) return;
      bytesMax = Math.max(
        READ.bytesMin,
        Math.min(bytesMax * READ.entries / entries.length, OBJECT_BYTES),
      );
      await host.scheduler.pause();
      this.#signal.throwIfAborted();
      yield entries as readonly Entry[];
      first = first + entries.length as LogIndex;
    }
  }
}
