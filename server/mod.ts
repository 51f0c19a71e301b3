/**
 * A RaftKV node: its configuration, its API, and its connection to Raft, storage and peers.
 *
 * ```ts
 * import { loadNodeConfig, startNode } from "@raftkv/server";
 *
 * const flags = { data: ":memory:", listen: "127.0.0.1:0" };
 * const config = loadNodeConfig({ flags, env: {}, file: null });
 * const node = await startNode(config);
 * console.log(node.url);
 * await node.close();
 * ```
 *
 * @module
 */

export { parseClusterList, parseNodeId, parseNodeUrl } from "./config/cluster_list.ts";
export {
  loadNodeConfig,
  type LogLevel,
  MEMORY,
  NODE_SETTINGS,
  type NodeConfig,
} from "./config/config.ts";
export {
  ConfigError,
  type ConfigFile,
  type ConfigSources,
  type Setting,
  variableOf,
} from "./config/config_sources.ts";
export { LISTENER_LIMITS, type ListenerLimits } from "./config/connection_limits.ts";
export { PortTakenError } from "./host/host.ts";
export { JoinRefusedError, NotAMemberError, RunsTwiceError } from "./membership/stop_errors.ts";
export type { NodeEvent } from "./monitor/node_events.ts";
export type { RunningNode } from "./node/running_node.ts";
export { StateDivergedError } from "@raftkv/core/replica";
export type { LeaderTime, StateMachine, StateRestorer } from "@raftkv/core/replica";
export { startNode, type StartOptions } from "./node/start_node.ts";
export { InvariantViolation, StorageFullError } from "@raftkv/core";
export { UnknownFormatError } from "@raftkv/core/codec";
export { LogSetBackError } from "@raftkv/core/raft";
export type { brand, Branded, LogIndex, Member, NodeId, RaftTiming, Term } from "@raftkv/core/raft";
export {
  CorruptLogError,
  DirectoryInUseError,
  DirectoryUnusableError,
  IdentityMismatchError,
  LostLogError,
  type NodeIdentity,
  NoSpaceError,
  StoreFailedError,
  UnsupportedFormatError,
} from "@raftkv/storage";
export type { NamedFile, TlsFiles } from "./config/credential_files.ts";
export { recoveredMembers } from "./node/recovered_state.ts";
export type { CertificateUse } from "./config/certificate_check.ts";
export type { SecurityConfig, TlsConfig, TlsMode } from "./config/security.ts";
export type { MemoryConfig } from "./config/memory_settings.ts";
export type { TimingConfig } from "./config/timing.ts";
export type { BackupConfig } from "./config/backup_settings.ts";
