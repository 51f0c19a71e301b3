// Events of a node for the operator. `raftkv serve` logs those whose level is high enough.

import { CLOCK_SKEW_MS_MAX } from "@raftkv/core/api";
import type { LogIndex, NodeId, StepDownReason, Term } from "@raftkv/core/raft";
import type { Replica } from "@raftkv/core/replica";
import { explainTlsFailure } from "../config/tls_failure.ts";
import type { ReadFailure, ReadFile } from "../flow/disk_reads.ts";
import type { SettingNames } from "../config/setting_names.ts";

/** An event that the operator of a node should know of. */
export type NodeEvent =
  /** The node reads its data directory. Reported once a second if that takes long. */
  | { readonly kind: "reading"; readonly bytesRead: number; readonly bytesTotal: number }
  /**
   * The node has found corrupt data on its disk: `lostEntries` log entries, or with `isStateLost`
   * the snapshot that precedes its log. It fetches them from other members, and does not lead until
   * it has them.
   */
  | { readonly kind: "damaged"; readonly lostEntries: number; readonly isStateLost: boolean }
  /** The node has replaced all corrupt data with copies from other members. */
  | { readonly kind: "repaired" }
  /** A snapshot of the leader has replaced the node's state, up to the entry at `index`. */
  | { readonly kind: "snapshot_installed"; readonly index: LogIndex; readonly sizeBytes: number }
  /** The disk is nearly full. The node serves, but as leader accepts only writes that free space. */
  | { readonly kind: "short_of_room" }
  /** The disk has free space again. */
  | { readonly kind: "has_room" }
  /**
   * The store's memory use is back to normal, is near its quota, or has reached it so that the
   * store refuses to grow.
   */
  | {
    readonly kind: "memory_ok" | "memory_high" | "memory_full";
    readonly usedBytes: number;
    readonly quotaBytes: number;
  }
  /** The node serves under `url`; its log had `recovered` entries. */
  | {
    readonly kind: "started";
    readonly url: string;
    readonly recovered: number;
    readonly nodeId?: NodeId;
  }
  /** The node has asked the member at `url` to add it, and retries because of `problem`. */
  | { readonly kind: "joining"; readonly url: string; readonly problem: string }
  /**
   * `problem` keeps the node from joining through `url`. Reported after seven seconds of trying, or
   * at once if the node will not try again.
   */
  | { readonly kind: "join_stalled"; readonly url: string; readonly problem: string }
  /** The cluster has added the node as a learner. */
  | { readonly kind: "joined"; readonly nodeId: NodeId; readonly clusterId: string }
  /**
   * A learner is catching up: it has applied the log up to `appliedIndex`, and needs `commitIndex`.
   */
  | {
    readonly kind: "catching_up";
    readonly appliedIndex: LogIndex;
    readonly commitIndex: number;
  }
  /** A learner cannot become a voter: no leader reaches it at its URL, or its quota is too small. */
  | {
    readonly kind: "awaits_promotion";
    readonly waitsFor: "connection" | "quota";
    readonly problem: string;
  }
  /**
   * The node's directory already has data, so its `--cluster` list does not bootstrap a new
   * cluster.
   */
  | { readonly kind: "list_ignored"; readonly problem: string }
  /** The node was a learner and is a voter now. */
  | { readonly kind: "votes" }
  /** The node follows, or is, the leader of a term. */
  | { readonly kind: "leader_elected"; readonly leaderId: NodeId; readonly term: Term }
  /** The node no longer hears from the leader that it followed, or has itself stepped down for `reason`. */
  | {
    readonly kind: "leader_lost";
    readonly leaderId: NodeId;
    readonly term: Term;
    readonly reason?: StepDownReason;
  }
  /**
   * The node has been waiting for seconds (`stalled`), or that wait has ended. `what` is the
   * awaited work: a sync of its disk, a read of `file`, or as leader a commit, or the follower `peer`
   * storing an entry.
   */
  | {
    readonly kind: "stalled" | "stall_ended";
    readonly what: "sync" | "read" | "commit" | "follower";
    /** With `sync`, the operation if it is none of the log, such as `a sync of snapshot.saving`. */
    readonly operation?: string;
    readonly file?: ReadFile;
    readonly peer?: NodeId;
    readonly waitedMs: number;
  }
  /** A read of the data directory has failed. Repeats are reported at growing intervals. */
  | ({ readonly kind: "read_failed" } & ReadFailure)
  /** The connection to a peer is up. */
  | { readonly kind: "peer_up"; readonly peer: NodeId }
  /**
   * The connection to a peer has ended, as at every stop. With `isTentative`, an attempt to connect has
   * failed, as some do at every start and join. `peer_unreachable` follows if either lasts.
   */
  | {
    readonly kind: "peer_down";
    readonly peer: NodeId;
    readonly reason: string;
    readonly isTentative?: boolean;
  }
  /**
   * The node has had no connection to the peer for five seconds, or has found that the peer's URL or id
   * belongs to another process.
   */
  | { readonly kind: "peer_unreachable"; readonly peer: NodeId; readonly reason: string }
  /**
   * For five seconds the node has had no connection to a majority of the voters, and no leader reaches it.
   * Reported once, until `has_majority`.
   */
  | {
    readonly kind: "no_majority";
    readonly unreachable: readonly { readonly id: NodeId; readonly url: string }[];
  }
  /**
   * Five seconds after its start, the node's log is empty and it has no connection to these members
   * of `--cluster`. The first election needs all of them.
   */
  | {
    readonly kind: "awaits_founders";
    readonly unreachable: readonly { readonly id: NodeId; readonly url: string }[];
  }
  /** The node is connected to a majority of the voters again, or to their leader. */
  | { readonly kind: "has_majority" }
  /** The clock of a peer is ahead of this node's by `skewMs`, or behind if that is negative. */
  | { readonly kind: "clock_skew"; readonly peer: NodeId; readonly skewMs: number }
  /** The clock of a peer agrees with this node's again. */
  | { readonly kind: "clocks_agree"; readonly peer: NodeId }
  /**
   * A comparison has found that members hold different data. Each list in `sides` is a group of
   * members that agree with each other.
   */
  | { readonly kind: "contents_differ"; readonly sides: readonly (readonly string[])[] }
  /** The members whose data differed agree again, or one of the groups has left the cluster. */
  | { readonly kind: "contents_agree" }
  /**
   * The cluster version in the node's state has risen to `version`. Releases that do not know it
   * cannot be members.
   */
  | { readonly kind: "cluster_version"; readonly version: number }
  /** The node cannot accept all connections, and goes on. Reported at most every ten seconds. */
  | { readonly kind: "refusing"; readonly reason: string }
  /**
   * The node has ended a backup or another long read, since it could keep its old data neither in
   * memory nor in the scratch file. Repeats are reported at growing intervals.
   */
  | { readonly kind: "slow_read_ended"; readonly reason: string }
  /** Other machines can reach the node, and it does not require tokens, or TLS. */
  | { readonly kind: "unprotected"; readonly lacks: "tokens" | "tls" }
  /** The node has enabled authentication for the whole cluster, since it has a root token. */
  | { readonly kind: "auth_enabled" }
  /** The node uses the new content of its certificates, secret or root token. */
  | { readonly kind: "reloaded"; readonly what: string }
  /**
   * The file of the certificates, secret or root token has changed but is unusable, so the node
   * keeps the old one.
   */
  | { readonly kind: "not_reloaded"; readonly what: string; readonly reason: string }
  /** The node uses a certificate or secret that others may refuse. */
  | { readonly kind: "faulty_credentials"; readonly reason: string }
  /** The node was started to restore a backup, and cannot go on because of `problem`. */
  | { readonly kind: "restore_waits"; readonly problem: string }
  /**
   * The node has restored `revision` of the old store, which dates from `timeMs`. The files that were
   * in its data directory now end in `keptAs`, which is null if there were none.
   */
  | {
    readonly kind: "restored";
    readonly revision: number;
    readonly timeMs: number;
    readonly keptAs: string | null;
    readonly warnings: readonly string[];
  }
  /** The node has written and verified a scheduled backup. */
  | { readonly kind: "backup_saved"; readonly file: string; readonly revision: number }
  /**
   * A scheduled backup failed, or an existing one is corrupt. The node tries a failed one again,
   * and does not report the same reason twice in a row.
   */
  | { readonly kind: "backup_failed"; readonly reason: string }
  /** At the log level `debug`: the node has responded to a request. */
  | {
    readonly kind: "request";
    readonly requestId: string;
    readonly method: string;
    readonly route: string;
    readonly status: number;
    readonly durationMs: number;
    readonly token: string;
    readonly address: string;
    readonly leader: string | null;
    readonly revision: number;
  }
  /** At the log level `debug`: the leader has applied a client's command. */
  | {
    readonly kind: "applied";
    readonly requestId: string;
    readonly index: number;
    readonly revision: number;
  }
  /** An unexpected error that the node survives. */
  | { readonly kind: "internal_error"; readonly error: unknown }
  /** An error that ends the node. */
  | { readonly kind: "failed"; readonly error: unknown }
  /** The node has closed its files and its port. */
  | { readonly kind: "stopped" };

/**
 * Appends advice for the operator to the reason why a peer connection failed, if the reason is a
 * known one.
 */
export function explainPeerConnectFailure(reason: string, names: SettingNames): string {
  const [, refusal = ""] =
    /(?:^Peer refused|^Refused the peer|server response): (\w+)$/.exec(reason) ?? [];
  if (reason.includes("getaddrinfo")) return `${reason} (DNS gives no address for this name)`;
  const help = adviceByPeerRefusal(names).get(refusal) ?? explainTlsFailure(reason, names);
  return help === null ? reason : `${reason} (${help})`;
}

function adviceByPeerRefusal(names: SettingNames): ReadonlyMap<string, string> {
  return new Map([
    [
      "400",
      `it may require TLS: give this node the same ${names.of("tls-mode")}, and use https URLs`,
    ],
    [
      "401",
      "the peer requires this node to have a valid certificate that names a host and is signed by the " +
      `peer's ${names.of("tls-ca")}`,
    ],
    ["bad_proof", "the secrets differ: give all members the same one"],
    [
      "not_a_member",
      "the connecting node was removed, or the other node has not yet learned that it was added",
    ],
    [
      "other_incarnation",
      "a member's data directory is not the one that the cluster knows: start it on that one, or " +
      `replace it with ${names.of("join")} and ${
        names.of("replaces")
      }; if a majority lost theirs, ` +
      "keep all directories and run " +
      "raftkv recover --force-new-cluster on one, chosen as in docs/operations.md#a-lost-majority",
    ],
    ["protocol_unsupported", "the releases are too far apart: upgrade the older one"],
    [
      "wrong_direction",
      "normal for a new member, to which the leader connects itself; otherwise two nodes have this id",
    ],
    [
      "wrong_cluster",
      "the two belong to different clusters: usually one has started empty without " +
      `${names.of("join")}, and has bootstrapped its own; otherwise compare ` +
      `${names.of("cluster")} and ${names.of("data")} of both`,
    ],
    [
      "wrong_node",
      "a different member responds at the URL: normal during a replacement; otherwise correct " +
      `the URL with ${names.of("advertise")}`,
    ],
  ]);
}

/** The parts of a replica's state that `ReplicaObserver` watches for changes. */
type ObservedReplicaState = Pick<
  Replica<unknown>,
  | "id"
  | "leaderId"
  | "stepDownReason"
  | "term"
  | "damage"
  | "isShortOfRoom"
  | "reports"
  | "contents"
>;

/**
 * Emits an event for each change of a replica's leader, corrupt data or disk space, and when a
 * peer's clock or contents start or stop to differ.
 */
export class ReplicaObserver {
  readonly #onEvent: (event: NodeEvent) => void;
  #leaderId: NodeId | null = null;
  #term = 0;
  #isWhole = true;
  #isShortOfRoom = false;
  readonly #skewed = new Set<NodeId>();
  #sides: string | undefined;

  constructor(onEvent: (event: NodeEvent) => void) {
    this.#onEvent = onEvent;
  }

  /** Compares the state with that of the previous call, and emits an event for each change. */
  review(state: ObservedReplicaState): void {
    const { leaderId, term, damage, isShortOfRoom } = state;
    if (leaderId !== this.#leaderId || (leaderId !== null && term !== this.#term)) {
      const former = this.#leaderId;
      this.#leaderId = leaderId;
      this.#term = term;
      const reason = former === state.id ? state.stepDownReason : null;
      if (former !== null && (leaderId === null || reason !== null)) {
        this.#onEvent({ kind: "leader_lost", leaderId: former, term, ...reason && { reason } });
      }
      if (leaderId !== null) this.#onEvent({ kind: "leader_elected", leaderId, term });
    }
    if (damage.isWhole !== this.#isWhole) {
      this.#isWhole = damage.isWhole;
      const { lost, isStateLost } = damage;
      this.#onEvent(
        damage.isWhole
          ? { kind: "repaired" }
          : { kind: "damaged", lostEntries: lost.length, isStateLost },
      );
    }
    if (isShortOfRoom !== this.#isShortOfRoom) {
      this.#isShortOfRoom = isShortOfRoom;
      this.#onEvent({ kind: isShortOfRoom ? "short_of_room" : "has_room" });
    }
    this.#compareClocks(state);
    this.#compareContents(state);
  }

  #compareClocks({ reports }: ObservedReplicaState): void {
    for (const [peer, { skewMs }] of reports) {
      // The gap between the two thresholds keeps a clock near the limit from flooding the log.
      if (Math.abs(skewMs) < CLOCK_SKEW_MS_MAX / 2) {
        if (this.#skewed.delete(peer)) this.#onEvent({ kind: "clocks_agree", peer });
      } else if (Math.abs(skewMs) > CLOCK_SKEW_MS_MAX && !this.#skewed.has(peer)) {
        this.#skewed.add(peer);
        this.#onEvent({ kind: "clock_skew", peer, skewMs });
      }
    }
  }

  #compareContents({ contents: { difference } }: ObservedReplicaState): void {
    const sides = difference?.sides;
    const seen = sides?.join(" ");
    if (seen === this.#sides) return;
    this.#sides = seen;
    this.#onEvent(sides ? { kind: "contents_differ", sides } : { kind: "contents_agree" });
  }
}
