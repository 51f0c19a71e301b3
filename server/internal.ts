/**
 * Runs a node on another host than this machine, for the simulator. These names are outside the
 * promise of compatibility: any release may change them.
 *
 * @module
 */

import { loadGrpc } from "./etcd/protocol/load_grpc.ts";

export { parseScheduledBackupNames } from "./backups/files.ts";
export { timingOf } from "./config/timing.ts";
export { repeat, sleep } from "./host/clock.ts";
export {
  type ByteStream,
  type Clock,
  type Disk,
  type FileReader,
  type FileStatus,
  type FileWriter,
  type Host,
  type IncomingConnection,
  type ListeningPort,
  type MemoryLimits,
  type Network,
  type PortAddress,
  PortTakenError,
  type ProcessUsage,
  type Resources,
  type Timer,
} from "./host/host.ts";
export { randomlySeededPrng } from "./host/random.ts";
export { systemHost } from "./host/system_host.ts";
export {
  decode as decodeProtobuf,
  maybeEncodeSmallGrpcMessage as encodeProtobuf,
} from "./etcd/protocol/protobuf.ts";
export { messageTypeNamed as protobufTypeOf } from "./etcd/protocol/message_type.ts";
export { METHODS as ETCD_METHODS } from "./etcd/protocol/methods.ts";
export { HpackDecoder } from "./listener/http2/hpack.ts";
export type { ReplicaLoopParts } from "./node/node_options.ts";
export { type MachineNode, startMachine } from "./node/start_machine.ts";
export {
  type HostedStartOptions,
  startNodeOn,
  type StorageFileSizes,
  type StoreNode,
} from "./node/start_node.ts";
export { type EventLoop, type Priority, Scheduler } from "./scheduler.ts";
export { ByteBudget as ClockedBudget } from "./flow/byte_budget.ts";

// Load gRPC now. Otherwise its first call in a simulation would wait for an import, in real time.
await loadGrpc();
