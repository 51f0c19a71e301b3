// Verifies a backup as far as this release can. A backup from a newer release counts as intact if
// its checksum matches.

import { createHash } from "node:crypto";
import { concatBytes } from "@raftkv/core/bytes";
import { UnknownFormatError } from "@raftkv/core/codec";
import { UnsupportedFormatError } from "@raftkv/storage";
import {
  BackupDamagedError,
  BackupReader,
  type BackupSummary,
  readBackup,
  type StateSink,
} from "@raftkv/storage/backup";

/** The bytes of a backup. */
export type Chunks = AsyncIterable<Uint8Array>;

type Checksums = Pick<BackupSummary, "digest" | "sha256">;

/** An intact backup from a newer release. This release cannot decode its state, or even its header. */
type NewerReleaseBackup =
  | { readonly kind: "newer_state"; readonly version: number; readonly summary: BackupSummary }
  | { readonly kind: "newer_header"; readonly version: number; readonly summary: Checksums };

/** A backup that is complete and unchanged. */
export type CheckedBackup =
  | { readonly kind: "decoded"; readonly summary: BackupSummary }
  | NewerReleaseBackup;

/** The name of a backup in errors, and the decoder of its state. */
interface CheckOptions {
  readonly name: string;
  readonly sink: StateSink;
}

const DIGEST_BYTES = 32;

/**
 * Verifies a backup in one pass, and passes its state to the sink.
 *
 * @throws {BackupDamagedError} if it is incomplete, changed, or not a backup
 * @throws {DecodeError} if its state has a known version and does not load
 */
export async function checkBackup(chunks: Chunks, options: CheckOptions): Promise<CheckedBackup> {
  const rest = chunks[Symbol.asyncIterator]();
  const start: Uint8Array[] = [];
  async function* whole(): Chunks {
    yield* start;
    yield* { [Symbol.asyncIterator]: () => rest };
  }
  try {
    // The header decides how the file is checked.
    const reader = new BackupReader(options.name, () => {});
    while (reader.header === null) {
      const { done, value } = await rest.next();
      if (done) break;
      start.push(new Uint8Array(value));
      reader.push(value);
    }
    return await readBackupToleratingNewerState(whole(), options);
  } catch (error) {
    if (!(error instanceof UnsupportedFormatError)) throw error;
    const summary = await checkDigest(whole(), options.name);
    return { kind: "newer_header", version: error.version, summary };
  } finally {
    await rest.return?.();
  }
}

/** Names the parts of a backup that this release cannot decode. */
export function describeUndecodableParts({ kind, version }: NewerReleaseBackup): string {
  return kind === "newer_state"
    ? `its state (cluster version ${version})`
    : `its header (format ${version}) and its state`;
}

async function readBackupToleratingNewerState(
  chunks: Chunks,
  { name, sink }: CheckOptions,
): Promise<CheckedBackup> {
  let version: number | undefined;
  const unlessNewer = (decode: () => void) => {
    try {
      if (version === undefined) decode();
    } catch (error) {
      if (!(error instanceof UnknownFormatError) || error.newer === null) throw error;
      version = error.newer.version;
    }
  };
  const summary = await readBackup(chunks, {
    name,
    sink: {
      push: (bytes) => unlessNewer(() => sink.push(bytes)),
      finish: () => unlessNewer(() => sink.finish()),
    },
  });
  return version === undefined
    ? { kind: "decoded", summary }
    : { kind: "newer_state", version, summary };
}

/**
 * Checks the one thing that all backup formats share: the file ends with the SHA-256 of the bytes
 * before it.
 */
async function checkDigest(chunks: Chunks, name: string): Promise<Checksums> {
  const hash = createHash("sha256");
  let tail: Uint8Array = new Uint8Array();
  let offsetBytes = 0;
  for await (const chunk of chunks) {
    const bytes = concatBytes([tail, chunk]);
    hash.update(bytes.subarray(0, -DIGEST_BYTES));
    tail = bytes.slice(-DIGEST_BYTES);
    offsetBytes += chunk.length;
  }
  const digest = tail.toHex();
  if (digest !== hash.copy().digest("hex")) {
    throw new BackupDamagedError({ file: name, offsetBytes, reason: "Its digest does not match" });
  }
  return { digest, sha256: hash.update(tail).digest("hex") };
}
