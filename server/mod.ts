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
export { type ConfigSources, type Setting, variableOf } from "./config/config_sources.ts";
export type { Bucket, BucketObject } from "./host/bucket.ts";
export {
  type Clock,
  type Disk,
  type FileReader,
  type FileWriter,
  type Host,
  type UnnamedFile,
} from "./host/host.ts";
export {
  ConfigError,
  CorruptLogError,
  DirectoryInUseError,
  DirectoryUnusableError,
  IdentityMismatchError,
  InvariantViolation,
  JoinRefusedError,
  LogSetBackError,
  LostLogError,
  NoSpaceError,
  NotAMemberError,
  PortTakenError,
  RunsTwiceError,
  StateDivergedError,
  StorageFullError,
  StoreFailedError,
  UnknownFormatError,
  UnsupportedFormatError,
} from "./errors.ts";
export type { NodeEvent } from "./monitor/node_events.ts";
export type { RunningNode } from "./node/running_node.ts";
export { type MachineNode, startMachine } from "./node/start_machine.ts";
export {
  type HostedStartOptions,
  startEmbeddedNode,
  startNode,
  startNodeOn,
  type StartOptions,
  type StoreNode,
} from "./node/start_node.ts";
export type { LogIndex, NodeId, Term } from "@raftkv/core/raft";
export type { NodeIdentity } from "@raftkv/storage";
export { recoveredMembers } from "./node/recovered_state.ts";
export type { SettingNames } from "./config/setting_names.ts";
export { derivedTlsOf, type TlsMode } from "./config/tls_settings.ts";
export { timingOf } from "./config/timing.ts";
export { repeat, sleep } from "./host/clock.ts";
export { systemHost } from "./host/system_host.ts";
export type { ReplicaLoopParts } from "./node/node_options.ts";
export { Scheduler } from "./scheduler.ts";
export { encodeCommand } from "./machine/commands.ts";
export type {
  Applied,
  ApplyContext,
  MachineResult,
  StateMachineDefinition,
} from "./machine/definition.ts";
export { ProgramMachine } from "./machine/program_machine.ts";
export type { StoreMemoryLimits } from "./flow/mod.ts";
