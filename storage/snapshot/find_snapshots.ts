// Finds the snapshots of a directory, and checks them.

import { createHash } from "node:crypto";
import type { DecodeError } from "@raftkv/core/codec";
import type { StateRestorer } from "@raftkv/core/replica";
import type { LogIndex } from "@raftkv/core/raft";
import { HEADER_BYTES_MAX, type ParsedHeader } from "../wal/file_header.ts";
import type { ProgressMeter } from "../read_progress.ts";
import { loadSnapshotWithoutDigestCheck } from "./load_snapshot.ts";
import {
  parseSnapshotFileIndex,
  parseSnapshotHeader,
  type SnapshotHeader,
} from "./snapshot_header.ts";
import { type Directory, type File, readFirstBytes } from "../vfs/vfs.ts";

/** A snapshot file that was found in the data directory, and the result of checking it. */
export interface FoundSnapshot {
  readonly name: string;
  /** The index of the snapshot's last entry according to the file name. */
  readonly index: LogIndex;
  readonly header: ParsedHeader<SnapshotHeader>;
  /**
   * `sound` if size and digest match the header, otherwise `damaged`. `unchecked` if the content
   * was not read, because a newer snapshot is intact and `readsAll` was not set.
   */
  readonly content: "sound" | "damaged" | "unchecked";
  /** The error with which the state machine rejected the snapshot, although its digest matches. */
  readonly refusal?: DecodeError;
}

/**
 * Lists the snapshots among `names`, newest first. It checks their digests until it finds an intact
 * one, or all of them with `readsAll`.
 */
export async function findAndVerifySnapshots(
  directory: Directory,
  { names, meter, readsAll = false }: {
    readonly names: readonly string[];
    readonly meter?: ProgressMeter;
    readonly readsAll?: boolean;
  },
): Promise<FoundSnapshot[]> {
  const found: FoundSnapshot[] = [];
  let hasIntactSnapshot = false;
  for (const { name, index } of snapshotFilesIn(names)) {
    const file = await directory.open(name, "read");
    try {
      const header = parseSnapshotHeader(await readFirstBytes(file, HEADER_BYTES_MAX));
      const content: FoundSnapshot["content"] = hasIntactSnapshot && !readsAll
        ? "unchecked"
        : await verifySnapshotDigest(file, { header, meter });
      hasIntactSnapshot ||= content === "sound";
      found.push({ name, index, header, content });
      meter?.done(name);
    } finally {
      file.close();
    }
  }
  return found;
}

/**
 * Loads an intact snapshot into a restorer. Returns `found`, with `refusal` set if the restorer
 * rejected the content.
 */
export async function tryLoadingIntoRestorer(
  directory: Directory,
  { found, restorer }: { readonly found: FoundSnapshot; readonly restorer: StateRestorer },
): Promise<FoundSnapshot> {
  const { name, header, content } = found;
  if (content !== "sound" || header.kind !== "header") return found;
  const refusal = await loadSnapshotWithoutDigestCheck(directory, {
    name,
    headerBytes: header.sizeBytes,
    restorer,
  });
  return refusal === null ? found : { ...found, refusal };
}

function snapshotFilesIn(names: readonly string[]): { name: string; index: LogIndex }[] {
  const snapshots: { name: string; index: LogIndex }[] = [];
  for (const name of names) {
    const index = parseSnapshotFileIndex(name);
    if (index !== null) snapshots.push({ name, index });
  }
  return snapshots.sort((a, b) => b.index - a.index);
}

async function verifySnapshotDigest(
  file: File,
  { header, meter }: {
    readonly header: ParsedHeader<SnapshotHeader>;
    readonly meter: ProgressMeter | undefined;
  },
): Promise<"sound" | "damaged"> {
  if (header.kind !== "header") return "damaged";
  const { meta } = header.fields;
  if (await file.sizeBytes() !== header.sizeBytes + meta.sizeBytes) return "damaged";
  const hash = createHash("sha256");
  const slice = new Uint8Array(DIGEST_READ_SLICE_BYTES);
  for (let offsetBytes = 0; offsetBytes < meta.sizeBytes; offsetBytes += DIGEST_READ_SLICE_BYTES) {
    const count = await file.readAt(header.sizeBytes + offsetBytes, slice);
    hash.update(slice.subarray(0, count));
    meter?.within(header.sizeBytes + offsetBytes + count);
  }
  return hash.digest("hex") === meta.digest ? "sound" : "damaged";
}

const DIGEST_READ_SLICE_BYTES = 1_048_576;
