/**
 * The definition of the HTTP API that clients and servers share: the table of operations, the table
 * of error codes, and the types of requests and responses.
 *
 * @module
 */

export {
  ApiError,
  CompactedFailure,
  type FailureBody,
  type FailureCode,
  type FailureRow,
  FAILURES,
  type Outcome,
} from "./failures.ts";
export {
  type AnswerHeader,
  CLOCK_SKEW_MS_MAX,
  type ClusterStatusAnswer,
  type DeleteAnswer,
  type EventJson,
  type GetAnswer,
  type HealthAnswer,
  type HostJson,
  type KeyJson,
  type KeyValueJson,
  type LeaderAnswer,
  type ListAnswer,
  type MemberJson,
  type MembersAnswer,
  type MembersBody,
  type MemberUrlJson,
  type MoveLeaderBody,
  type NewMemberJson,
  type NodeAnswer,
  type NodeStatusJson,
  type PutAnswer,
  type PutBody,
  type Role,
  type SampleJson,
  type SamplesAnswer,
  type SessionAnswer,
  type TakenSnapshotAnswer,
} from "./json.ts";
export type {
  ChangeJson,
  ChangesAnswer,
  DiffAnswer,
  FolderAnswer,
  FolderJson,
  SearchAnswer,
} from "./browse_json.ts";
export type {
  AuthAnswer,
  AuthorJson,
  AuthSettings,
  LastChangeAnswer,
  NewTokenAnswer,
  RoleBody,
  RoleJson,
  TokenJson,
} from "./access_json.ts";
export {
  headerName,
  isSocketOperation,
  KEY_IN_QUERY_PATH,
  OPERATION_NAMES,
  type OperationName,
  OPERATIONS,
  type OperationSpec,
  type Shape,
  SHAPES,
  specOf,
  type Subject,
} from "./operations.ts";
export {
  type CellOf,
  type FieldLocation,
  type FieldsOf,
  type Json,
  type ObjectOf,
  type ParsedShape,
  parseShape,
  type PathFieldsOf,
  type PrimitiveTypes,
  type RequestField,
  requestFieldsOf,
  type RequestOf,
  type ResponseOf,
  type ShapeField,
  type TypeOf,
} from "./shape.ts";
export { ACCESS_OPERATIONS, ACCESS_SHAPES, type Right, RIGHTS } from "./operations/access.ts";
export { CLUSTER_OPERATIONS, CLUSTER_SHAPES } from "./operations/cluster.ts";
export { KEY_OPERATIONS, KEY_SHAPES } from "./operations/keys.ts";
export { PROTOCOL_OPERATIONS, PROTOCOL_SHAPES } from "./operations/protocols.ts";
export { STORE_OPERATIONS, STORE_SHAPES } from "./operations/store.ts";
export { faultOfAll } from "./deletion.ts";
export { isLostInJson, typeNameOf } from "./json_values.ts";
export { isRequestId } from "./request_id.ts";
export { isDatabaseName } from "./database_name.ts";
export { describeMemory, type MemoryJson } from "./memory.ts";
export {
  type BackupDirectoryJson,
  type BackupsJson,
  describeAge,
  isBackupOverdue,
  type OtherBackupsJson,
} from "./backups.ts";
export { ADD_SECRET_STEPS } from "./secret_advice.ts";
export {
  causesLockout,
  LOCKOUT_WARNING,
  type TokensAndRoles,
  withoutToken,
  withRole,
} from "./lockout.ts";
export type { DirectRequest, DirectResponse, SendDirect } from "./direct_calls.ts";
