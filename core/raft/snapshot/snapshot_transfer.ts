// InstallSnapshot (§7). A leader sends a snapshot chunk by chunk, and the follower names the byte
// it needs next, so that a broken transfer resumes.

import { invariant } from "../../assert.ts";
import { compareHistories } from "../../identity/history.ts";
import { configurationOfSnapshot } from "../membership/configuration_history.ts";
import { SnapshotConflictError } from "../errors.ts";
import { indexAfter, indexMax, type LogIndex, type LogPosition, type NodeId } from "../ids.ts";
import { commitWithTermHistoryAt } from "../log/log_history.ts";
import type { SnapshotRequest, SnapshotResponse } from "../message.ts";
import type { Progress, SnapshotProgress } from "../progress.ts";
import { becomeFollower, onLeaderContact } from "../roles.ts";
import type { SnapshotChunk, SnapshotMeta } from "./snapshot.ts";
import { intactCommitIndexOf, type NodeState, restoreCommitIndex } from "../state.ts";

/** Most times that the wait for the response to a chunk doubles. */
const CHUNK_TIMEOUT_DOUBLINGS_MAX = 2;

/**
 * Starts to send a follower the newest snapshot, if that covers `index`. Otherwise the follower
 * waits for a later snapshot that does.
 */
export function startSnapshotTransfer(
  { snapshot }: NodeState<unknown>,
  progress: Progress,
  index: LogIndex,
): void {
  if (snapshot !== null && snapshot.last.index >= index) progress.becomeSnapshot(snapshot);
  else progress.pendingSnapshotIndex = index;
}

/**
 * Asks storage to read the next chunk for a follower, unless the response to the last one may still
 * arrive.
 */
export function readSnapshotChunk(
  state: NodeState<unknown>,
  to: NodeId,
  sending: SnapshotProgress,
): void {
  const { meta, offsetBytes, awaitingSinceMs, attempts } = sending;
  // The time doubles with each attempt: copies of a chunk would fill a link that is merely slow.
  const waitMs = state.timing.electionTimeoutMsMin *
    2 ** Math.min(attempts - 1, CHUNK_TIMEOUT_DOUBLINGS_MAX);
  if (awaitingSinceMs !== null && state.nowMs - awaitingSinceMs < waitMs) return;
  sending.awaitingSinceMs = state.nowMs;
  sending.attempts++;
  state.outbox.tasks.push({ kind: "read_chunk", to, meta, offsetBytes });
}

/**
 * Sends a follower the chunk that storage has read. `chunk` is null if the snapshot has been
 * deleted.
 */
export function sendSnapshotChunk(
  state: NodeState<unknown>,
  to: NodeId,
  { index, chunk }: { readonly index: LogIndex; readonly chunk: SnapshotChunk | null },
): void {
  const found = ongoingTransferTo(state, to);
  if (found === null || found.sending.meta.last.index !== index) return;
  if (chunk === null) {
    // A newer snapshot has replaced it. The next probe finds the entries compacted, and sends that one.
    found.progress.becomeProbe(indexAfter(found.progress.matchIndex));
    return;
  }
  if (chunk.offsetBytes !== found.sending.offsetBytes) return;
  state.outbox.send(to, { type: "snapshot_request", term: state.term, chunk });
}

/**
 * Handles a follower's response, which asks for the next chunk or reports that the snapshot is
 * installed.
 */
export function onSnapshotResponse(
  state: NodeState<unknown>,
  from: NodeId,
  { index, nextOffsetBytes, installed }: SnapshotResponse,
): void {
  const found = ongoingTransferTo(state, from);
  if (found === null) return;
  const { progress, sending } = found;
  progress.lastContactMs = state.nowMs;
  if (!installed && index > sending.meta.last.index) {
    startSnapshotTransfer(state, progress, index);
    return;
  }
  if (sending.meta.last.index !== index) return;
  if (installed) {
    progress.maybeAdvance(index, state.nowMs);
    progress.becomeProbe(indexAfter(index));
    return;
  }
  // A repeated response, or one of a follower that lost its chunks, must not send a chunk at once:
  // each chunk would cause another response, and each response another chunk.
  if (nextOffsetBytes > sending.offsetBytes) {
    sending.awaitingSinceMs = null;
    sending.attempts = 0;
  }
  sending.offsetBytes = nextOffsetBytes;
}

function ongoingTransferTo(
  { role }: NodeState<unknown>,
  peer: NodeId,
): { readonly progress: Progress; readonly sending: SnapshotProgress } | null {
  const progress = role.kind === "leader" ? role.progress.get(peer) : undefined;
  return progress?.state.kind === "snapshot" ? { progress, sending: progress.state } : null;
}

/**
 * Handles InstallSnapshot (§7): asks storage to stage a chunk from the leader of this term. It
 * stages nothing if the snapshot's entries are already committed here or end before the log begins,
 * or while another snapshot is being installed.
 */
export function onSnapshotRequest<Token>(
  state: NodeState<Token>,
  from: NodeId,
  request: SnapshotRequest,
): void {
  onLeaderContact(state, from);
  const { meta } = request.chunk;
  checkSnapshotAgreesWithCommitted(state, from, meta);
  if (meta.last.index <= intactCommitIndexOf(state)) {
    sendSnapshotResponse(state, from, {
      last: meta.last,
      nextOffsetBytes: meta.sizeBytes,
      installed: true,
    });
    return;
  }
  if (state.installing !== null) return;
  // The snapshot ends before this node's log begins, and the node's own snapshot is corrupt.
  // Installing it would drop entries that the node has acknowledged. The response names the first
  // index that helps, since an idle leader has no other reason to take a newer snapshot.
  if (meta.last.index < state.log.base.index) {
    sendSnapshotResponse(state, from, {
      last: state.log.base,
      nextOffsetBytes: 0,
      installed: false,
    });
    return;
  }
  state.outbox.tasks.push({ kind: "stage_chunk", from, chunk: request.chunk });
}

/**
 * Checks that a snapshot agrees with this node's committed entries, as far as the terms that both
 * record can tell.
 *
 * @throws {SnapshotConflictError} if it contradicts them
 */
function checkSnapshotAgreesWithCommitted(
  state: NodeState<unknown>,
  from: NodeId,
  meta: SnapshotMeta,
): void {
  const committed = commitWithTermHistoryAt(state, state.commitIndex);
  if (committed === null || compareHistories(committed, meta) !== "other") return;
  throw new SnapshotConflictError(committed.last, { sender: from, last: meta.last });
}

/** Requests the chunk at `nextOffsetBytes`, or installs the snapshot if it is complete. */
export function onChunkStaged(
  state: NodeState<unknown>,
  from: NodeId,
  staged: { readonly meta: SnapshotMeta; readonly nextOffsetBytes: number },
): void {
  const { meta, nextOffsetBytes } = staged;
  // A candidate or leader relies on the log it has, which must not be replaced.
  if (state.role.kind !== "follower" || state.installing !== null) return;
  if (meta.last.index <= intactCommitIndexOf(state)) return;
  if (nextOffsetBytes < meta.sizeBytes) {
    sendSnapshotResponse(state, from, { last: meta.last, nextOffsetBytes, installed: false });
    return;
  }
  // The chunks of a repair arrive without a snapshot request.
  checkSnapshotAgreesWithCommitted(state, from, meta);
  // During a repair, a snapshot from another follower may end in a later term. Its entries are
  // committed, but a leader of an earlier term may have different ones at those indexes. Entering the
  // later term keeps such a leader from counting this node.
  if (meta.last.term > state.term) becomeFollower(state, meta.last.term, null);
  state.installing = { from, meta, begun: false };
}

/** Asks storage to install a completely received snapshot, once no batch is being written. */
export function maybeQueueInstallTask(state: NodeState<unknown>): void {
  const { installing } = state;
  if (installing === null || installing.begun || state.durability.isWriting) return;
  installing.begun = true;
  state.outbox.tasks.push({ kind: "install", from: installing.from, meta: installing.meta });
}

/**
 * Continues from a snapshot that storage and the state machine have installed. If `ok` is false, its
 * bytes did not match their digest, and the leader sends it again. With `isUnloadable`, the node
 * asks for a later snapshot instead.
 */
export function onInstalled(
  state: NodeState<unknown>,
  result: { readonly meta: SnapshotMeta; readonly ok: boolean; readonly isUnloadable?: boolean },
): void {
  const { meta, ok } = result;
  invariant(
    meta.last.term <= state.term,
    "no state is of a later term than its node",
    () => ({ last: meta.last, term: state.term }),
  );
  const from = state.installing?.from;
  state.installing = null;
  if (from === undefined) return;
  if (!ok) {
    const index = result.isUnloadable === true ? indexAfter(meta.last.index) : meta.last.index;
    sendSnapshotResponse(state, from, {
      last: { ...meta.last, index },
      nextOffsetBytes: 0,
      installed: false,
    });
    return;
  }
  const keepsLaterEntries = state.log.restartAfter(meta.last);
  state.durability.onInstalled(state.log);
  state.isStateLost = false;
  state.snapshot = meta;
  state.configurations.reset(
    configurationOfSnapshot(meta),
    keepsLaterEntries ? meta.last.index : Infinity,
  );
  state.commitIndex = indexMax(state.commitIndex, meta.last.index);
  state.applyingIndex = meta.last.index;
  restoreCommitIndex(state);
  sendSnapshotResponse(state, from, {
    last: meta.last,
    nextOffsetBytes: meta.sizeBytes,
    installed: true,
  });
}

function sendSnapshotResponse(
  { outbox, term }: NodeState<unknown>,
  to: NodeId,
  { last: { index }, ...rest }: {
    readonly last: LogPosition;
    readonly nextOffsetBytes: number;
    readonly installed: boolean;
  },
): void {
  outbox.send(to, { type: "snapshot_response", term, index, ...rest });
}
