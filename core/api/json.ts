/**
 * The JSON of the HTTP interface, as types shared by server and client.
 *
 * @module
 */

import type { Role } from "../raft/message.ts";
import type { MemoryJson } from "./memory.ts";

export type { Role };

/** Any JSON value. */
export type Json =
  | null
  | boolean
  | number
  | string
  | readonly Json[]
  | { readonly [name: string]: Json };

/** The fields that every response about the store has. */
export interface AnswerHeader {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
}

/** A key with its value and history. */
export interface KeyValueJson {
  /** The key as text. */
  readonly key: string;
  /** The value: any JSON; base64 text if `encoding` says so. */
  readonly value: Json;
  /** Present if the value is not text or JSON but bytes, shown in base64. */
  readonly encoding?: "base64";
  /** The revision at which the key was last created. */
  readonly createRevision: number;
  /** The revision of its last change. */
  readonly modRevision: number;
  /** The number of writes since it was created; 1 for a new key. */
  readonly version: number;
  /** The lease that the key is attached to, if any. The key is deleted when the lease ends. */
  readonly lease?: string;
}

/** Body of `PUT /kv/:key`. */
export interface PutBody {
  /** The value: any JSON. */
  readonly value: Json;
}

/** Response to `PUT /kv/:key`. */
export interface PutAnswer extends AnswerHeader {
  /** The key that was written. */
  readonly key: string;
  /** The revision at which the key was last created. */
  readonly createRevision: number;
  /** The revision of this write. */
  readonly modRevision: number;
  /** The number of writes since it was created; 1 for a new key. */
  readonly version: number;
}

/** Response to `GET /kv/:key`. */
export interface GetAnswer extends AnswerHeader, KeyValueJson {}

/** Response to `DELETE /kv/:key`. */
export interface DeleteAnswer extends AnswerHeader {
  /** The key of the request. */
  readonly key: string;
  /** The number of deleted keys: 0 or 1. */
  readonly deleted: number;
}

/** Response to `GET /kv`. */
export interface ListAnswer extends AnswerHeader {
  /** One page in the order of the keys' bytes. */
  readonly items: readonly KeyValueJson[];
  /** Pass it as `?cursor=` for the next page; null after the last. */
  readonly cursor: string | null;
}

/** Response to `POST /sessions`. */
export interface SessionAnswer extends AnswerHeader {
  /** The session's id, for `Idempotency-Key: <session>/<sequence>`. */
  readonly session: string;
}

/** Response to `GET /cluster/leader`. */
export interface LeaderAnswer {
  /** The leader's id. */
  readonly id: string;
  /** Its base URL. */
  readonly url: string;
  /** The term in which it leads. */
  readonly term: number;
}

/** A member as `GET /cluster/members` shows it. */
export interface MemberJson {
  /** Its id, which is never given to another node. */
  readonly id: string;
  /** Its base URL. */
  readonly url: string;
  /**
   * `voter`: a full member. `learner`: receives the log and has no vote. `candidate`: a learner
   * that becomes a voter as soon as it has caught up (not Raft's candidate, which is a `role` in
   * {@linkcode NodeStatusJson}). `leaving`: a voter until the current change is committed.
   */
  readonly role: "voter" | "candidate" | "learner" | "leaving";
  /** The member that a `candidate` replaces: it is removed when the candidate becomes a voter. */
  readonly replaces?: string;
  /** The id of its data directory; left out until the node has joined the cluster. */
  readonly incarnation?: string;
}

/** Response to `GET /cluster/members`, and to a change of the members. */
export interface MembersAnswer {
  /** The cluster's id, the same for all its nodes. */
  readonly clusterId: string;
  /** The leader that the responding node follows, or null if it knows none. */
  readonly leaderId: string | null;
  /** The log index of this configuration. Pass it as `expectedIndex` with a change. */
  readonly index: number;
  /** Whether the configuration is joint: a change is in progress and needs old and new voters. */
  readonly joint: boolean;
  /** Whether the responding node knows that the configuration is committed. */
  readonly committed: boolean;
  /** All members, in order of their ids. */
  readonly members: readonly MemberJson[];
}

/** A node to add. */
export interface NewMemberJson {
  /** The base URL that it will have. */
  readonly url: string;
  /** Whether it becomes a voter as soon as it has caught up; true if not given. */
  readonly voter?: boolean;
}

/** A member and a URL. */
export interface MemberUrlJson {
  /** The member's id. */
  readonly id: string;
  /** The base URL of the new node, or of the member from now on. */
  readonly url: string;
}

/** Body of `POST /cluster/members`. All of it is applied in one change, or nothing. */
export interface MembersBody {
  /** Nodes to add; each starts as a learner. */
  readonly add?: readonly NewMemberJson[];
  /** Voters to replace, each by a new node as soon as that has caught up. */
  readonly replace?: readonly MemberUrlJson[];
  /** Ids of members to remove. */
  readonly remove?: readonly string[];
  /** Ids of learners that become voters. */
  readonly promote?: readonly string[];
  /** Members whose URL changes. */
  readonly move?: readonly MemberUrlJson[];
  /** Refuses the change unless the current configuration has this log index. */
  readonly expectedIndex?: number;
}

/** Body of `POST /cluster/leader`. */
export interface MoveLeaderBody {
  /** The id of the next leader; if not given, the voter with the most of the log. */
  readonly member?: string;
}

/** One node as `GET /cluster/status` shows it. */
export interface NodeStatusJson {
  /** The node's id. */
  readonly id: string;
  /** Its base URL. */
  readonly url: string;
  /** Whether it responded in time. If not, the fields below are left out. */
  readonly reachable: boolean;
  /** Its role in its term. */
  readonly role?: Role;
  /** Its current term. */
  readonly term?: number;
  /** The leader that it follows, or null if it knows none. */
  readonly leaderId?: string | null;
  /** The index of the last entry in its log. */
  readonly lastIndex?: number;
  /** The index of the last entry that it knows to be committed. */
  readonly commitIndex?: number;
  /** The index of the last entry that it has applied. */
  readonly appliedIndex?: number;
  /** The index of the last entry in its snapshot. */
  readonly snapshotIndex?: number;
  /** The revision of its store. */
  readonly revision?: number;
  /** The newest cluster version that it agrees to; left out if its release does not say. */
  readonly clusterVersionMax?: number;
  /** The least by which its clock is ahead of the responding node's; negative if it is behind. */
  readonly clockSkewMs?: number;
}

/** The difference between the clocks of two members above which nodes and tools warn. */
export const CLOCK_SKEW_MS_MAX: number = 1_000;

/** Response to `GET /cluster/status`. */
export interface ClusterStatusAnswer {
  /** The cluster's id, the same for all its nodes. */
  readonly clusterId: string;
  /** The responding node. */
  readonly nodeId: string;
  /** The leader that it follows, or null if it knows none. */
  readonly leaderId: string | null;
  /** Its current term. */
  readonly term: number;
  /** All members, including the responding node. */
  readonly nodes: readonly NodeStatusJson[];
  /** The version of the data, which decides the releases that can be members. */
  readonly clusterVersion?: number;
  /** The memory of the responding node's store; nodes of earlier releases leave it out. */
  readonly memory?: MemoryJson;
  /** Whether the responding node's disk is full; left out if it is not. */
  readonly shortOfRoom?: boolean;
}

/** Response to `POST /v1/snapshot`. */
export interface TakenSnapshotAnswer {
  /** The node that stores it. */
  readonly nodeId: string;
  /** The index of the last entry in it. */
  readonly snapshotIndex: number;
  /** Its size in bytes. */
  readonly sizeBytes: number;
}

/** Response to `GET /health`: status 200 if the node can serve requests, 503 if not. */
export interface HealthAnswer {
  /** `ok` if the node can serve requests. */
  readonly status: "ok" | "unavailable";
  /** The responding node. */
  readonly nodeId: string;
  /** The cluster it belongs to; nodes of earlier releases leave it out. */
  readonly clusterId?: string;
  /** Its role in its term. */
  readonly role: Role;
  /** The leader that it follows, or null if it knows none. */
  readonly leaderId: string | null;
  /** The reason of `unavailable`. */
  readonly reason?: string;
  /** Whether its disk is full: it may refuse writes. Left out if it is not. */
  readonly shortOfRoom?: boolean;
}
