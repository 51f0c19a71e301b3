// Fetches a snapshot from any member, chunk by chunk. It is needed when no member has the missing
// entries any more. One member is asked at a time, since storage receives one snapshot at a time.
// If that member has no snapshot or does not respond, the next one is asked.

import { INDEX_ZERO, type NodeId } from "../../raft/ids.ts";
import type { SnapshotOffset } from "../../raft/repair_message.ts";
import type { SnapshotChunk, SnapshotMeta } from "../../raft/snapshot/snapshot.ts";

/** Maximum number of requests to one member for the same chunk. The delay doubles each time. */
const ATTEMPTS_PER_CHUNK_MAX = 5;

/** The member that sends the snapshot. */
interface DownloadFromMember {
  readonly id: NodeId;
  /** The snapshot that the member is sending, or null before the first chunk. */
  readonly meta: SnapshotMeta | null;
  offsetBytes: number;
  attempts: number;
  /** The time of the next request. */
  dueMs: number;
}

/** Tracks the download of a snapshot for a repair: which member to ask, for which chunk, and when. */
export class SnapshotFetcher {
  readonly #repeatMs: number;
  #source: DownloadFromMember | null = null;

  /** @param repeatMs Time until the first repetition of a request that got no response. */
  constructor(repeatMs: number) {
    this.#repeatMs = repeatMs;
  }

  /** Returns the next request, or null if none is due or no member is connected. */
  nextRequest(
    up: readonly NodeId[],
    nowMs: number,
  ): { readonly to: NodeId; readonly offset: SnapshotOffset } | null {
    const before = this.#source;
    if (before !== null && nowMs < before.dueMs) return null;
    const isKept = before !== null && before.meta !== null &&
      before.attempts < ATTEMPTS_PER_CHUNK_MAX;
    const source = isKept ? before : newDownloadFromMember(memberAfter(before?.id, up));
    this.#source = source;
    if (source === null) return null;
    this.#onRequested(source, nowMs);
    return { to: source.id, offset: nextChunkPositionOf(source) };
  }

  /** Whether a received chunk is the next one to store. */
  accepts(from: NodeId, { meta, offsetBytes }: SnapshotChunk): boolean {
    const source = this.#source;
    if (source === null) return false;
    const isSame = source.id === from && source.meta?.last.index === meta.last.index;
    if (isSame) return offsetBytes === source.offsetBytes;
    // Accept a late response from a member that was asked earlier, as long as the current one has
    // sent nothing.
    const mayBegin = source.id === from || source.meta === null;
    if (!mayBegin || offsetBytes !== 0) return false;
    this.#source = { ...source, id: from, meta, offsetBytes, attempts: 0 };
    return true;
  }

  /** Returns the offset after a stored chunk, or null if the chunk is not of this snapshot. */
  onStored(
    { from, meta, nextOffsetBytes }: {
      readonly from: NodeId;
      readonly meta: SnapshotMeta;
      readonly nextOffsetBytes: number;
    },
    nowMs: number,
  ): SnapshotOffset | null {
    const source = this.#source;
    if (source?.id !== from || source.meta?.last.index !== meta.last.index) return null;
    source.offsetBytes = nextOffsetBytes;
    source.attempts = 0;
    this.#onRequested(source, nowMs);
    return nextChunkPositionOf(source);
  }

  /** Cancels the download. If `peer` is given, does so only if that peer is the source. */
  cancel(peer?: NodeId): void {
    if (peer === undefined || this.#source?.id === peer) this.#source = null;
  }

  #onRequested(source: DownloadFromMember, nowMs: number): void {
    source.dueMs = nowMs + this.#repeatMs * 2 ** source.attempts++;
  }
}

function newDownloadFromMember(id: NodeId | null): DownloadFromMember | null {
  return id === null ? null : { id, meta: null, offsetBytes: 0, attempts: 0, dueMs: 0 };
}

function nextChunkPositionOf({ meta, offsetBytes }: DownloadFromMember): SnapshotOffset {
  return { index: meta?.last.index ?? INDEX_ZERO, offsetBytes };
}

/** Returns the member after `id`, wrapping around at the end of the list. */
function memberAfter(id: NodeId | undefined, members: readonly NodeId[]): NodeId | null {
  const at = id === undefined ? -1 : members.indexOf(id);
  return members[(at + 1) % members.length] ?? null;
}
