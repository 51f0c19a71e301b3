/**
 * The errors that end a node or prevent its start. This module does not load the server, so the
 * app of a member can give an error from the member's thread its class.
 *
 * @module
 */

export {
  InvariantViolation,
  LogSetBackError,
  StateDivergedError,
  StorageFullError,
  UnknownFormatError,
} from "@raftkv/core";
export {
  CorruptLogError,
  DirectoryInUseError,
  DirectoryUnusableError,
  IdentityMismatchError,
  LostLogError,
  NoSpaceError,
  StoreFailedError,
  UnsupportedFormatError,
} from "@raftkv/storage/errors";
export { ConfigError } from "./config/config_sources.ts";
export { PortTakenError } from "./host/host.ts";
export { JoinRefusedError, NotAMemberError, RunsTwiceError } from "./membership/stop_errors.ts";
