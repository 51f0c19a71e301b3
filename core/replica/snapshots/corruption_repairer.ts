// Repairs data that was lost to disk corruption. The node requests its corrupt entries from all
// peers, and, while it has no leader, a snapshot in case they are compacted. It also serves such
// requests of other nodes. Repairs need no leader; core/raft/log/repair.ts says why they are safe.

import { unreachable } from "../../assert.ts";
import type { Entry } from "../../raft/entry.ts";
import type { NodeId } from "../../raft/ids.ts";
import type { RaftNode } from "../../raft/node.ts";
import type {
  EntriesRequest,
  EntriesResponse,
  RepairSnapshotChunk,
  SnapshotOffset,
} from "../../raft/repair_message.ts";
import type { Input } from "../inputs_and_outputs.ts";
import type { ReplicaOutput } from "../output.ts";
import { SnapshotFetcher } from "./snapshot_fetcher.ts";

/** The number of heartbeats after which a request without a response is repeated. */
const REQUEST_RETRY_HEARTBEATS = 3;

type RaftNodeView = Pick<RaftNode<unknown>, "repair" | "leaderId">;

/**
 * Fetches this replica's corrupt entries or snapshot from its peers, and serves their repair
 * requests.
 */
export class CorruptionRepairer {
  readonly #node: RaftNodeView;
  readonly #repeatMs: number;
  readonly #output: ReplicaOutput<unknown>;
  readonly #fetcher: SnapshotFetcher;
  /**
   * For each peer that has requested a chunk of this node's snapshot, the chunk that storage is
   * reading.
   */
  readonly #reading = new Map<NodeId, SnapshotOffset>();
  #requestAtMs = -Infinity;

  /** The first requests are sent by the first `flush`. */
  constructor(
    node: RaftNodeView,
    { heartbeatMs, output }: {
      readonly heartbeatMs: number;
      readonly output: ReplicaOutput<unknown>;
    },
  ) {
    this.#node = node;
    this.#output = output;
    this.#repeatMs = REQUEST_RETRY_HEARTBEATS * heartbeatMs;
    this.#fetcher = new SnapshotFetcher(this.#repeatMs);
  }

  /** The time of the next request, or infinity if nothing is lost. */
  get dueMs(): number {
    return this.#node.repair.isWhole ? Infinity : this.#requestAtMs;
  }

  /**
   * Sends the repair requests that are due. Entries are requested from all connected peers, since a
   * corrupt log may not list all members. A snapshot is requested from one peer at a time.
   */
  flush(nowMs: number, connected: ReadonlySet<NodeId>): void {
    if (nowMs < this.dueMs) return;
    this.postpone(nowMs);
    const { repair, leaderId } = this.#node;
    if (repair.isWhole) return;
    const up = [...connected].sort();
    // The leader sends a snapshot without a request.
    if (leaderId !== null) this.#fetcher.cancel();
    const next = leaderId === null ? this.#fetcher.nextRequest(up, nowMs) : null;
    for (const to of up) this.#request(to, next?.to === to ? next.offset : null);
  }

  /** Delays the next requests, since the response to the last ones may be on its way. */
  postpone(nowMs: number): void {
    this.#requestAtMs = nowMs + this.#repeatMs;
  }

  /** Handles a peer's request, or its response to one of this node. */
  onMessage(from: NodeId, message: EntriesRequest | EntriesResponse | RepairSnapshotChunk): void {
    switch (message.type) {
      case "entries_request":
        return this.#onRequest(from, message);
      case "entries_response":
        return this.#onResponse(message);
      case "snapshot_supply":
        return this.#onSnapshotChunk(from, message);
      default:
        return unreachable(message);
    }
  }

  #onRequest(from: NodeId, { positions, snapshot }: EntriesRequest): void {
    const { repair } = this.#node;
    this.supply(from, repair.supply(from, positions));
    const meta = snapshot === null ? null : repair.snapshotFor(positions);
    if (snapshot === null || meta === null || this.#reading.has(from)) return;
    const { index } = meta.last;
    const isBegun = snapshot.index === index && snapshot.offsetBytes < meta.sizeBytes;
    const offsetBytes = isBegun ? snapshot.offsetBytes : 0;
    this.#reading.set(from, { index, offsetBytes });
    this.#output.addTask({ kind: "read_chunk", to: from, meta, offsetBytes });
  }

  /** Sends a peer the entries that it has requested, if there are any. */
  supply(to: NodeId, entries: readonly Entry[]): void {
    if (entries.length > 0) this.#output.send(to, { type: "entries_response", entries });
  }

  /** Stores the entries. The next request is due at once, since one message may not hold all. */
  #onResponse({ entries }: EntriesResponse): void {
    if (this.#node.repair.restore(entries)) this.#requestAtMs = -Infinity;
  }

  /** Sends a chunk that storage has read to the peer `to`, if that peer requested it for a repair. */
  onChunkRead(to: NodeId, { index, chunk }: Extract<Input, { kind: "chunk_read" }>): void {
    const part = this.#reading.get(to);
    if (part?.index !== index || (chunk !== null && chunk.offsetBytes !== part.offsetBytes)) return;
    this.#reading.delete(to);
    if (chunk === null) return;
    this.#output.send(to, { type: "snapshot_supply", chunk });
  }

  #onSnapshotChunk(from: NodeId, { chunk }: RepairSnapshotChunk): void {
    if (!this.#node.repair.isHelpedBy(chunk.meta) || !this.#fetcher.accepts(from, chunk)) return;
    this.#output.addTask({ kind: "stage_chunk", from, chunk });
  }

  /**
   * Requests the next chunk after one was stored. Returns false if the stored chunk was the last
   * one, or is not part of a repair.
   */
  requestNextChunk(staged: Extract<Input, { kind: "chunk_staged" }>, nowMs: number): boolean {
    const { from, meta, nextOffsetBytes } = staged;
    // A complete snapshot is installed in the same way as one from the leader.
    if (nextOffsetBytes >= meta.sizeBytes || !this.#node.repair.isHelpedBy(meta)) return false;
    const part = this.#fetcher.onStored(staged, nowMs);
    if (part !== null) this.#request(from, part);
    return part !== null;
  }

  /** Cancels the snapshot transfers to and from `peer`, since the connection to it closed. */
  onPeerDown(peer: NodeId): void {
    this.#reading.delete(peer);
    this.#fetcher.cancel(peer);
  }

  #request(to: NodeId, snapshot: SnapshotOffset | null): void {
    const positions = this.#node.repair.lost;
    if (positions.length === 0 && snapshot === null) return;
    this.#output.send(to, { type: "entries_request", positions, snapshot });
  }
}
