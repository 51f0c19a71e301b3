/**
 * Runs a member of a cluster on its own thread, beside your app. The app's thread loads only the
 * client, and a busy app does not delay the member's heartbeats or writes.
 *
 * ```ts
 * import { startMember } from "@raftkv/embed/member";
 *
 * await using member = await startMember({ directory: "./data", listen: "127.0.0.1:0" });
 * await member.kv.put("name", "RaftKV");
 * console.log((await member.kv.get("name"))?.value); // RaftKV
 * ```
 *
 * @module
 */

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
} from "@raftkv/server/errors";
export type { EmbeddedNodeEvent } from "../options.ts";
export type { MemberOptions } from "./options.ts";
export { type RunningMember, startMember } from "./start_member.ts";
