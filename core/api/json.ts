// Names for the types of the table of operations.

import type { OPERATIONS } from "./operations.ts";
import type { Json, ResponseOf, TypeOf } from "./shape.ts";

export type { Role } from "../raft/message.ts";

/** The difference between the clocks of two members above which nodes and tools warn. */
export const CLOCK_SKEW_MS_MAX: number = 1_000;

/** Body of `PUT /kv/:key`. */
export interface PutBody {
  /** The value: any JSON. */
  readonly value: Json;
}

/** The fields that every response about the store has. */
export interface AnswerHeader extends TypeOf<"Revision"> {}
/** A key with its value and history. */
export interface KeyValueJson extends TypeOf<"KeyValue"> {}
/** A key without its value. */
export type KeyJson = TypeOf<"KeyOnly">;
/** Response to `PUT /kv/:key`. */
export interface PutAnswer extends ResponseOf<"put"> {}
/** Response to `GET /kv/:key`. */
export interface GetAnswer extends ResponseOf<"get"> {}
/** Response to `DELETE /kv/:key`. */
export interface DeleteAnswer extends ResponseOf<"delete"> {}
/** Response to `GET /kv`. */
export interface ListAnswer extends TypeOf<"Page"> {}
/** Response to `POST /sessions`. */
export interface SessionAnswer extends ResponseOf<"openSession"> {}
/** Response to `POST /v1/snapshot`. */
export interface TakenSnapshotAnswer extends ResponseOf<"takeSnapshot"> {}

/** The keys with a common prefix that ends in the delimiter. */
export interface FolderJson extends TypeOf<"Folder"> {}
/** Response to `GET /v1/folder`. */
export interface FolderAnswer extends ResponseOf<"folder"> {}
/** Response to `GET /v1/search`. */
export interface SearchAnswer extends ResponseOf<"search"> {}
/** A key that differs between two revisions. */
export interface ChangeJson extends TypeOf<"Change"> {}
/** Response to `GET /v1/diff`. Its `revision` is the later of the two. */
export interface DiffAnswer extends ResponseOf<"diff"> {}
/** Response to `GET /v1/changes`. */
export interface ChangesAnswer extends ResponseOf<"changes"> {}

/** Response to `GET /cluster/leader`. */
export interface LeaderAnswer extends ResponseOf<"leader"> {}
/** A member as `GET /cluster/members` shows it. */
export interface MemberJson extends TypeOf<"Member"> {}
/** Response to `GET /cluster/members`, and to a change of the members. */
export interface MembersAnswer extends ResponseOf<"members"> {}
/** A node to add. */
export interface NewMemberJson extends TypeOf<"NewMember"> {}
/** A member and a URL. */
export interface MemberUrlJson extends TypeOf<"MemberUrl"> {}
/** Body of `POST /cluster/members`. All of it is applied in one change, or nothing. */
export interface MembersBody extends TypeOf<typeof OPERATIONS.changeMembers.body> {}
/** Body of `POST /cluster/leader`. */
export interface MoveLeaderBody extends TypeOf<typeof OPERATIONS.moveLeader.body> {}
/** One node as `GET /cluster/status` shows it. */
export interface NodeStatusJson extends TypeOf<"NodeStatus"> {}
/** The machine of a node. */
export interface HostJson extends TypeOf<"Host"> {}
/** Response to `GET /cluster/status`. */
export interface ClusterStatusAnswer extends ResponseOf<"status"> {}
/** Response to `GET /health`: status 200 if the node can serve requests, 503 if not. */
export interface HealthAnswer extends ResponseOf<"health"> {}
/** An event of the cluster as one node saw it. `timeMs` is the time of that node's wall clock. */
export type EventJson = TypeOf<"Event">;
/** Response to `GET /v1/node`. */
export interface NodeAnswer extends ResponseOf<"node"> {}
/** The activity of a node since the previous sample. */
export interface SampleJson extends TypeOf<"Sample"> {}
/** Response to `GET /v1/node/samples`. */
export interface SamplesAnswer extends ResponseOf<"samples"> {}

/** The content of a role. */
export interface RoleBody extends Partial<TypeOf<"Permissions">> {}
/** A role. */
export interface RoleJson extends TypeOf<"Role"> {}
/** A token, without its secret. */
export interface TokenJson extends TypeOf<"Token"> {}
/** A token that was just created. */
export interface NewTokenAnswer extends Omit<ResponseOf<"createToken">, "revision"> {}
/** The switches of a cluster. */
export interface AuthSettings extends TypeOf<"AuthSettings"> {}
/** The response of `GET /v1/auth`. */
export interface AuthAnswer extends ResponseOf<"auth"> {}
/** The origin of a change. */
export interface AuthorJson extends TypeOf<"Author"> {}
/** The response of `GET /v1/audit/key`. */
export interface LastChangeAnswer extends ResponseOf<"lastChange"> {}
