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
export type {
  AnswerHeader,
  AuthAnswer,
  AuthorJson,
  AuthSettings,
  BackupDirectoryJson,
  BackupsJson,
  ChangeJson,
  ChangesAnswer,
  ClusterStatusAnswer,
  Compacted,
  DeleteAnswer,
  Deleted,
  DiffAnswer,
  EventJson,
  FolderAnswer,
  FolderJson,
  GetAnswer,
  HealthAnswer,
  HistoryAnswer,
  HostJson,
  KeyJson,
  KeysAnswer,
  KeyValueJson,
  LastChangeAnswer,
  LeaderAnswer,
  LeaseTime,
  ListAnswer,
  MemberJson,
  MembersAnswer,
  MembersBody,
  MemberUrlJson,
  MemoryJson,
  MoveLeaderBody,
  NewMemberJson,
  NewTokenAnswer,
  NodeAnswer,
  NodeStatusJson,
  Onset,
  OtherBackupsJson,
  PutAnswer,
  PutBody,
  RevisionAtAnswer,
  RoleBody,
  RoleJson,
  SampleJson,
  SamplesAnswer,
  SearchAnswer,
  SessionAnswer,
  SizesAnswer,
  TakenSnapshotAnswer,
  TokenJson,
} from "./json.ts";
export type { Role } from "../raft/message.ts";
export { CLOCK_SKEW_MS_MAX } from "./finding.ts";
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
export {
  asyncMethods,
  checkArguments,
  checkOptionsType,
  describeType,
  refuseSurplus,
  type Signatures,
  syncMethods,
} from "./arguments.ts";
export { descriptionOf, type OperationDescription, type Subject } from "./descriptions.ts";
export { faultOfAll } from "./deletion.ts";
export { checkJsonValue, typeNameOf } from "./json_values.ts";
export { mayHavePrivateFields, mayHavePrivateMembers } from "./private_members.ts";
export { isRequestId } from "./request_id.ts";
export { isDatabaseName } from "./database_name.ts";
export { describeMemory } from "./memory.ts";
export { describeAge, isBackupOverdue } from "./backups.ts";
export { ADD_SECRET_STEPS } from "./secret_advice.ts";
export {
  causesLockout,
  LOCKOUT_WARNING,
  type TokensAndRoles,
  withoutToken,
  withRole,
} from "./lockout.ts";
export type { DirectRequest, DirectResponse, SendDirect } from "./direct_calls.ts";
