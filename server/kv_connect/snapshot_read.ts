// Reads ranges of a database at one revision.

import { ByteSlab, ByteWriter } from "@raftkv/core/codec";
import {
  type KvEntry,
  READ_RANGE_OUTPUT_CODEC,
  type ReadRange,
  type ReadRangeOutput,
  REQUEST_MAX,
  SNAPSHOT_READ_OUTPUT,
  type SnapshotRead,
  type SnapshotReadOutput,
  STATUS,
} from "@raftkv/core/kv-connect";
import { ApiError } from "@raftkv/core/api";
import { MESSAGE_RESULT_BYTES_MAX } from "@raftkv/core/api/deno-kv";
import type { KeyRange, KvReader, KvRecord, KvView, RangeRequest } from "@raftkv/core/kv";
import { type DatabaseCall, readLinearizably } from "./call.ts";
import { revisionOf, storedKvEntryOf, toKvEntry, versionstampOf } from "./entries.ts";
import { type ChunkSource, RESPONSE_MEMORY_WINDOW_BYTES } from "../flow/mod.ts";
import { requireReadableRevision } from "../operations/read.ts";
import {
  runSteps,
  type Steps,
  waitingFor,
  WORK_UNITS_PER_STEP,
  workUnitsForBytes,
} from "../steps.ts";

/**
 * A range that a client wants to read, translated to store keys. It doubles as the `Permission`
 * that the read needs.
 */
export interface RequestedRange {
  readonly kind: "range";
  readonly mode: "read";
  readonly range: KeyRange;
  readonly asked: ReadRange;
  readonly request: SnapshotRead;
}

/**
 * Translates the ranges of a `snapshot_read`.
 *
 * @throws {ApiError} if it is malformed, or asks for too much
 */
export function* translateReadRanges(
  { database }: Pick<DatabaseCall, "database">,
  request: SnapshotRead,
): Steps<readonly RequestedRange[]> {
  const wanted: RequestedRange[] = [];
  let entries = 0;
  for (const asked of request.ranges ?? []) {
    const { start = "", end = "", limit = 0, countOnly = false } = asked;
    if (!countOnly && (limit < 1 || (entries += limit) > REQUEST_MAX.entries)) {
      throw new ApiError(
        "invalid_body",
        "Each range needs a limit of at least 1, and the limits must total at most 1,000.",
      );
    }
    yield workUnitsForBytes(start.length + end.length);
    wanted.push({
      kind: "range",
      mode: "read",
      range: database.rangeOf(start, end),
      asked,
      request,
    });
  }
  return wanted;
}

/**
 * A read whose response is too large to encode at once. It is encoded later, from a view of the store.
 */
export interface DeferredLargeResponse {
  /** The view, of which the receiver of the response must dispose. */
  readonly view: KvView;
  /** The approximate size of the response. */
  readonly sizeBytes: number;
  /** The stored size of the largest value in the response. Its encoded size may differ. */
  readonly valueBytesMax: number;
  /** Returns the whole response as an object. */
  unencoded(): Promise<SnapshotReadOutput>;
  /** Encodes the whole response into one buffer. */
  whole(): Promise<Uint8Array>;
  /**
   * Returns the response as a stream of chunks. Each range is prefixed with its size, so the
   * response is encoded twice: once to measure it, and once to send it.
   */
  chunks(): Promise<ChunkSource>;
}

/** The response to a read if it is small, and else the means to build it. */
export type SnapshotReadResult = SnapshotReadOutput | DeferredLargeResponse;

/**
 * Reads ranges linearizably.
 *
 * @throws {ApiError} if the values are too large, or the read fails
 */
export function snapshotRead(
  call: DatabaseCall,
  wanted: readonly RequestedRange[],
): Promise<SnapshotReadResult> {
  return readLinearizably(call, {
    needs: wanted,
    respond: (store) => readRangesAlreadyAuthorized(call, { store, wanted }),
  });
}

/** Like `snapshotRead`, for a caller that has already passed the permission and consistency checks. */
export function readRangesAlreadyAuthorized(
  call: DatabaseCall,
  ranges: { readonly store: KvReader; readonly wanted: readonly RequestedRange[] },
): SnapshotReadResult | Promise<SnapshotReadResult> {
  return new SnapshotReadEncoder(call, ranges).begin();
}

/** A store record, with its key in Deno KV's encoding. */
interface RecordWithDenoKey {
  readonly key: string;
  readonly record: KvRecord;
}

/**
 * Reads the ranges of one request page by page. Before it pauses, it switches to an immutable view
 * of the store, so that all pages are from one revision.
 */
class SnapshotReadEncoder implements DeferredLargeResponse {
  sizeBytes = 0;
  valueBytesMax = 0;
  readonly #call: DatabaseCall;
  readonly #wanted: readonly RequestedRange[];
  readonly #store: KvReader;
  readonly #revision: Pick<RangeRequest, "revision">;
  /** The fields of the response besides its ranges. */
  readonly #furtherFields: SnapshotReadOutput;
  #view: KvView | undefined;
  /**
   * The expiry time of each lease, as the first pass saw it. It is cached because a later write may
   * end the lease.
   */
  readonly #expiries = new Map<number, number | undefined>();

  constructor(
    call: DatabaseCall,
    { store, wanted }: { readonly store: KvReader; readonly wanted: readonly RequestedRange[] },
  ) {
    this.#wanted = wanted;
    this.#store = store;
    const { asOf, withTime, takesJson } = wanted[0]?.request ?? { withTime: true };
    this.#call = { ...call, takesJson };
    const revision = requireReadableRevision(store, asOf ? revisionOf(asOf) : undefined);
    this.#revision = asOf ? { revision } : {};
    const dateMs = withTime ? call.node.service.majorityDateMs() : undefined;
    this.#furtherFields = withTime
      ? { ...SUCCESS_OUTPUT_FIELDS, asOf: versionstampOf(revision), ...dateMs && { dateMs } }
      : SUCCESS_OUTPUT_FIELDS;
  }

  get view(): KvView {
    return this.#view ??= this.#store.view();
  }

  /** For `waitingFor`, since the view may be opened only between two steps. */
  get loading(): Promise<void> | null {
    return this.#view?.loading ?? null;
  }

  /** Most reads end within their first step, and so need neither a view nor a promise. */
  begin(): SnapshotReadResult | Promise<SnapshotReadResult> {
    const steps = this.#outputIfSmall();
    for (let work = 0; work < WORK_UNITS_PER_STEP;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      work += step.value;
    }
    return this.#finish(steps);
  }

  async #finish(steps: Steps<SnapshotReadResult>): Promise<SnapshotReadResult> {
    let read: SnapshotReadResult | undefined;
    try {
      return read = await this.#run(steps, { hasBegun: true });
    } finally {
      if (read !== this) this.#view?.[Symbol.dispose]();
    }
  }

  unencoded(): Promise<SnapshotReadOutput> {
    return this.#run(this.#outputOf(this.#wanted.map((each) => this.#find(each))));
  }

  async whole(): Promise<Uint8Array> {
    return await this.#run(SNAPSHOT_READ_OUTPUT.encodeInSteps(await this.unencoded()));
  }

  async chunks(): Promise<ChunkSource> {
    return this.#encodeInChunks(await this.#run(this.#measure()));
  }

  #run<Result>(steps: Steps<Result>, { hasBegun = false } = {}): Promise<Result> {
    const { service: { host: { scheduler } }, largeReads } = this.#call.node;
    const onPause = () => this.view;
    return runSteps(waitingFor(this, steps), { scheduler, largeReads, onPause, hasBegun });
  }

  /** Finds the size of the response, and builds it if it is small. */
  *#outputIfSmall(): Steps<SnapshotReadResult> {
    const ranges: RecordWithDenoKey[][] = [];
    let valueBytes = 0;
    for (const wanted of this.#wanted) {
      const kept: RecordWithDenoKey[] = [];
      ranges.push(kept);
      for (const found of this.#find(wanted)) {
        if (typeof found === "number") {
          yield found;
          continue;
        }
        const { length } = found.record.value;
        valueBytes += length;
        this.valueBytesMax = Math.max(this.valueBytesMax, length);
        this.sizeBytes += RECORD_OVERHEAD_BYTES + found.key.length + length;
        if (this.sizeBytes <= MESSAGE_RESULT_BYTES_MAX) kept.push(found);
      }
    }
    if (this.sizeBytes <= MESSAGE_RESULT_BYTES_MAX) return yield* this.#outputOf(ranges);
    if (valueBytes > RESPONSE_BYTES_MAX) {
      throw new ApiError(
        "range_too_large",
        "The values are larger than 128 MiB: use a smaller batchSize.",
      );
    }
    this.#view = this.view;
    return this;
  }

  *#outputOf(records: readonly Iterable<RecordWithDenoKey | number>[]): Steps<SnapshotReadOutput> {
    const ranges: ReadRangeOutput[] = [];
    for (const [at, wanted] of this.#wanted.entries()) {
      const values: KvEntry[] = [];
      for (const found of records[at]!) {
        if (typeof found === "number") yield found;
        else {values.push(
            this.#storedEntryOf(found, wanted) ?? (yield* this.#entryOf(found, wanted)),
          );}
      }
      ranges.push(wanted.asked.countOnly === true ? yield* this.#countOf(wanted) : { values });
    }
    return { ranges, ...this.#furtherFields };
  }

  /** Returns the encoded size of each range. */
  *#measure(): Steps<readonly number[]> {
    const sizes: number[] = [];
    for (const wanted of this.#wanted) {
      let sizeBytes = 0;
      for (const part of this.#partsOf(wanted)) {
        if (typeof part === "number") yield part;
        else sizeBytes += part.length;
      }
      sizes.push(sizeBytes);
    }
    return sizes;
  }

  *#encodeInChunks(sizes: readonly number[]): Generator<Uint8Array | number> {
    let chunk = new ByteWriter();
    for (const [at, wanted] of this.#wanted.entries()) {
      chunk.u8(RANGES_PROTOBUF_TAG);
      chunk.varint(sizes[at]!);
      for (const part of this.#partsOf(wanted)) {
        if (typeof part === "number") {
          yield part;
          continue;
        }
        for (let start = 0; start < part.length; start += CHUNK_BYTES) {
          chunk.raw(part.subarray(start, start + CHUNK_BYTES));
          if (chunk.sizeBytes < CHUNK_BYTES) continue;
          yield chunk.finish();
          chunk = new ByteWriter();
        }
      }
    }
    chunk.raw(SNAPSHOT_READ_OUTPUT.encode(this.#furtherFields));
    yield chunk.finish();
  }

  /**
   * Encodes a range entry by entry. This works because Protocol Buffers merges concatenated
   * messages into one.
   */
  *#partsOf(wanted: RequestedRange): Generator<Uint8Array | number> {
    if (wanted.asked.countOnly === true) {
      yield READ_RANGE_OUTPUT_CODEC.encode(yield* this.#countOf(wanted));
    }
    for (const found of this.#find(wanted)) {
      if (typeof found === "number") yield found;
      else yield READ_RANGE_OUTPUT_CODEC.encode({ values: [yield* this.#entryOf(found, wanted)] });
    }
  }

  *#countOf({ range }: RequestedRange): Steps<ReadRangeOutput> {
    for (;;) {
      const count = range.start < range.end! ? (this.#view ?? this.#store).count(range) : 0;
      if (count !== null) return { count };
      yield 0;
    }
  }

  *#entryOf(found: RecordWithDenoKey, wanted: RequestedRange): Steps<KvEntry> {
    return this.#storedEntryOf(found, wanted) ??
      this.#withExpiry(yield* toKvEntry(found.key, found.record, this.#call), found.record);
  }

  /** Returns the entry of a record, unless its value must be converted. */
  #storedEntryOf({ key, record }: RecordWithDenoKey, { asked }: RequestedRange): KvEntry | null {
    const entry = asked.keysOnly === true
      ? { key, versionstamp: versionstampOf(record.modRevision) }
      : this.#call.takesJson
      ? storedKvEntryOf(key, record)
      : null;
    return entry && this.#withExpiry(entry, record);
  }

  #withExpiry(entry: KvEntry, { lease }: KvRecord): KvEntry {
    const expireAtMs = lease && this.#expiries.get(lease);
    return expireAtMs === undefined ? entry : { ...entry, expireAtMs };
  }

  /** Yields the records of a range. In between it yields numbers: the work done, for the scheduler. */
  *#find({ range: { start, end }, asked }: RequestedRange): Generator<RecordWithDenoKey | number> {
    const { database, node } = this.#call;
    const { limit = 0, reverse: descending = false, keysOnly = false, countOnly = false } = asked;
    if (countOnly) return;
    let request: RangeRequest = {
      start,
      end,
      limit: Math.min(limit, PAGE_KEYS_MAX),
      descending,
      keysOnly,
      bytesMax: PAGE_BYTES_MAX,
      slab: valueSlab,
      ...this.#revision,
    };
    for (let count = 0;;) {
      const page = (this.#view ?? this.#store).range(request);
      if (page === null) {
        yield 0;
        continue;
      }
      const { records, next } = page;
      const expiries = records.map(({ lease }) => lease && node.machine.expireAtMs(lease));
      for (let at = 0; at < records.length; at++) {
        const record = records[at]!;
        yield workUnitsForBytes(
          RECORD_OVERHEAD_BYTES + record.key.length + record.value.length * COPY_WORK_SHARE,
        );
        const key = database.tupleOf(record.key);
        if (key === null) continue;
        const { lease } = record;
        if (lease !== undefined && !this.#expiries.has(lease)) {
          this.#expiries.set(lease, expiries[at]);
        }
        yield { key, record };
        if (++count === limit) return;
      }
      if (next === null) return;
      // Read a full page next: any number of keys in the folder may not be valid Deno KV keys.
      request = { ...request, after: next, limit: PAGE_KEYS_MAX };
    }
  }
}

const valueSlab = new ByteSlab();
const SUCCESS_OUTPUT_FIELDS = { readIsStronglyConsistent: true, status: STATUS.success };
/** The Protocol Buffers tag of the response's field `ranges`. */
const RANGES_PROTOBUF_TAG = 0x0a;
/** The overhead of a record besides its key and value, in estimates of size and work. */
const RECORD_OVERHEAD_BYTES = 64;
/** The work of copying a value, relative to that of converting it. */
const COPY_WORK_SHARE = 1 / 32;
const PAGE_KEYS_MAX = 256;
const PAGE_BYTES_MAX = RESPONSE_MEMORY_WINDOW_BYTES;
const CHUNK_BYTES = RESPONSE_MEMORY_WINDOW_BYTES / 4;
const RESPONSE_BYTES_MAX = 134_217_728;
