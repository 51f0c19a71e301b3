// Reads ranges of a database at one revision.

import { ApiError } from "@raftkv/core/api";
import type { KeyRange, KvReader, RangeRequest } from "@raftkv/core/kv";
import {
  type KvEntry,
  type ReadRange,
  type ReadRangeOutput,
  REQUEST_MAX,
  SNAPSHOT_READ_OUTPUT,
  type SnapshotRead,
  STATUS,
} from "@raftkv/core/kv-connect";
import { type DatabaseCall, read } from "./call.ts";
import { entryOf, versionstampOf } from "./entries.ts";
import { runSteps, type Steps, workOfBytes } from "../steps.ts";

/** A range of the store, which is also the permission to read it. */
export interface WantedRange {
  readonly kind: "range";
  readonly mode: "read";
  readonly range: KeyRange;
  readonly asked: ReadRange;
}

/**
 * Translates the ranges of a `snapshot_read`.
 *
 * @throws {ApiError} if it is malformed, or asks for too much
 */
export function* rangesOf(
  { database }: DatabaseCall,
  { ranges = [] }: SnapshotRead,
): Steps<readonly WantedRange[]> {
  const wanted: WantedRange[] = [];
  let entries = 0;
  for (const asked of ranges) {
    const { start = "", end = "", limit = 0, countOnly = false } = asked;
    if (!countOnly && (limit < 1 || (entries += limit) > REQUEST_MAX.entries)) {
      throw new ApiError(
        "invalid_body",
        "Each range needs a limit of at least 1, and the limits must total at most 1,000.",
      );
    }
    yield workOfBytes(start.length + end.length);
    wanted.push({ kind: "range", mode: "read", range: database.rangeOf(start, end), asked });
  }
  return wanted;
}

/**
 * Reads ranges, and returns the encoded response.
 *
 * @param awaitRoom Waits until a large response of about this size may be built.
 * @throws {ApiError} if the values are too large, or the read fails
 */
export function snapshotRead(
  call: DatabaseCall,
  wanted: readonly WantedRange[],
  awaitRoom: (sizeBytes: number) => Promise<void>,
): Promise<Uint8Array> {
  const { service: { host: { scheduler } }, largeReads: places } = call.node;
  const respond = (store: KvReader) => {
    const reader = new RangeReader(call, store);
    const largeReads = {
      // In this order, a client that does not read holds no place of the node.
      acquire: () => awaitRoom(reader.sizeBytesOf(wanted)).then(() => places.acquire()),
      release: () => places.release(),
    };
    return runSteps(reader.steps(wanted), { scheduler, largeReads, onPause: reader.onPause });
  };
  return read(call, { needs: wanted, respond });
}

/** Reads the ranges of one request page by page, from a view of the store if it must wait. */
class RangeReader {
  readonly #call: DatabaseCall;
  #reader: KvReader;
  #view: KvReader | undefined;
  #sizeBytes = 0;

  constructor(call: DatabaseCall, reader: KvReader) {
    this.#call = call;
    this.#reader = reader;
  }

  /** Goes on with a view of the store. The view also keeps the bytes of the records that were read. */
  readonly onPause = (): void => {
    this.#reader = this.#view ??= this.#reader.view();
  };

  /** Estimates the size of the response. It reads no more records than a request may ask for. */
  sizeBytesOf(wanted: readonly WantedRange[]): number {
    let sizeBytes = 0;
    for (const { range, asked } of wanted) {
      const { limit = 0, reverse: descending = false, keysOnly = false, countOnly } = asked;
      if (countOnly === true) continue;
      const request = { ...range, limit, descending, keysOnly, asViews: true, bytesMax: Infinity };
      for (const { key, value } of this.#reader.range(request).records) {
        sizeBytes += RECORD_BYTES + key.length + value.length;
      }
    }
    return sizeBytes;
  }

  *steps(wanted: readonly WantedRange[]): Steps<Uint8Array> {
    const ranges: ReadRangeOutput[] = [];
    for (const each of wanted) ranges.push(yield* this.#read(each));
    const output = { ranges, readIsStronglyConsistent: true, status: STATUS.success };
    return this.#sizeBytes > LARGE_BYTES
      ? yield* SNAPSHOT_READ_OUTPUT.encodeInSteps(output)
      : SNAPSHOT_READ_OUTPUT.encode(output);
  }

  *#read({ range: { start, end }, asked }: WantedRange): Steps<ReadRangeOutput> {
    const { database, node } = this.#call;
    const { limit = 0, reverse: descending = false, keysOnly = false, countOnly = false } = asked;
    if (countOnly) return { count: start < end! ? this.#reader.count({ start, end }) : 0 };
    const values: KvEntry[] = [];
    let request: RangeRequest = {
      start,
      end,
      limit,
      descending,
      keysOnly,
      asViews: true,
      bytesMax: PAGE_BYTES,
    };
    for (;;) {
      const { records, next } = this.#reader.range(request);
      // A later write ends the lease, so its time is read with the page.
      const expiries = records.map(({ lease }) => lease && node.machine.expireAtMs(lease));
      for (let at = 0; at < records.length && values.length < limit; at++) {
        const record = records[at]!;
        yield workOfBytes(RECORD_BYTES + record.key.length);
        const key = database.tupleOf(record.key);
        if (key === null) continue;
        this.#count(record.value.length);
        const entry = keysOnly
          ? { key, versionstamp: versionstampOf(record.modRevision) }
          : yield* entryOf(key, record, this.#call);
        const expireAtMs = expiries[at];
        values.push(expireAtMs === undefined ? entry : { ...entry, expireAtMs });
      }
      if (next === null || values.length === limit) return { values };
      // Any number of keys in the folder may be none of the database.
      request = { ...request, after: next, limit: REQUEST_MAX.entries };
    }
  }

  #count(sizeBytes: number): void {
    if ((this.#sizeBytes += sizeBytes) <= RESPONSE_BYTES_MAX) return;
    throw new ApiError(
      "range_too_large",
      "The values are larger than 128 MiB: use a smaller batchSize.",
    );
  }
}

/** The work for a record besides its key and value. */
const RECORD_BYTES = 64;
const PAGE_BYTES = 262_144;
/** The size from which a response is encoded in steps. */
const LARGE_BYTES = 131_072;
const RESPONSE_BYTES_MAX = 134_217_728;
