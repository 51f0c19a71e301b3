/**
 * The basis of all packages of RaftKV: limits, versions, small utilities, and the interfaces to storage
 * and transport.
 *
 * @module
 */

export { invariant, InvariantViolation, unreachable } from "./assert.ts";
export { UnknownFormatError } from "./codec/decode_error.ts";
export { errorMessageOf } from "./error_message.ts";
export { LIMITS, VALUE_DEPTH_MAX } from "./limits.ts";
export {
  type Peer,
  type Storage,
  StorageFullError,
  type Transport,
  type TransportEvents,
} from "./interfaces.ts";
export { PendingMap } from "./pending_map.ts";
export { drawId, pcg32, type Random } from "./random.ts";
export { LogSetBackError, StateDivergedError } from "./raft/errors.ts";
export type { Instant, Member, NodeId } from "./raft/mod.ts";
export {
  APPLIED_VERSION,
  appliedVersionOf,
  LATEST_VERSION,
  OLDEST_RUNNING_VERSION,
  oldestPeerProtocolFor,
  VERSIONS,
} from "./versions.ts";
export {
  runRemainingSteps,
  type Steps,
  waitingFor,
  type WaitingSteps,
  WORK_UNITS_PER_STEP,
  workUnitsForBytes,
} from "./steps.ts";
