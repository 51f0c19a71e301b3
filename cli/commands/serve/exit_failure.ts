// The message and exit code of a node that has failed.

import {
  ConfigError,
  type ConfigSources,
  CorruptLogError,
  DirectoryInUseError,
  DirectoryUnusableError,
  IdentityMismatchError,
  JoinRefusedError,
  LogSetBackError,
  LostLogError,
  NODE_SETTINGS,
  NotAMemberError,
  RunsTwiceError,
  StateDivergedError,
} from "@raftkv/server";
import { SettingReader } from "@raftkv/server/config";
import { BackupDamagedError } from "@raftkv/storage/backup";
import { EXIT } from "../../exit_code.ts";
import { CommandFailure, reasonOf, UsageError } from "../../failures.ts";

/**
 * Converts the error that ended a node into the command's error: a `UsageError` for a wrong
 * configuration, and otherwise a `CommandFailure` with the matching exit code.
 *
 * @param sources The sources of the settings, used to name the setting at fault; null to name none.
 */
export function exitFailureOf(
  error: unknown,
  sources: ConfigSources | null,
): UsageError | CommandFailure {
  if (error instanceof UsageError) return error;
  const setting = sources === null ? "" : describeSettingAtFault(error, sources);
  const message = replaceAllowAllAdvice(reasonOf(error)) + setting;
  if (error instanceof ConfigError) return new UsageError(message);
  if (error instanceof IdentityMismatchError) {
    const { expected, found } = error;
    if (expected.nodeId !== found.nodeId) {
      return new UsageError(describeNodeIdMismatch(expected, found) + setting);
    }
  }
  const kinds = [
    { types: [LostLogError, LogSetBackError, RunsTwiceError], code: "lost", exitCode: EXIT.lost },
    { types: [CorruptLogError, BackupDamagedError], code: "damaged", exitCode: EXIT.damaged },
    { types: [StateDivergedError], code: "diverged", exitCode: EXIT.diverged },
    { types: [NotAMemberError], code: "not_a_member", exitCode: EXIT.notAMember },
  ];
  const kind = kinds.find(({ types }) => types.some((type) => error instanceof type));
  return new CommandFailure(message, kind ?? { code: "node_failed" });
}

/** Returns a clause with the source and value of the setting at fault, unless the error has both. */
function describeSettingAtFault(error: unknown, sources: ConfigSources): string {
  const blamed = settingSourceAtFault(error);
  // A file that is wrong as a whole has no settings to read.
  if (blamed === null || blamed === sources.file?.path) return "";
  const reader = new SettingReader(sources, NODE_SETTINGS);
  const setting = NODE_SETTINGS.find((each) =>
    blamed === `--${each.name}` || blamed === reader.sourceOf(each)
  );
  if (setting === undefined || setting.isSecret === true) return "";
  const value = reader.quote(setting);
  const source = reader.sourceOf(setting);
  const reason = reasonOf(error);
  if (value === null) {
    return reason.startsWith(`${blamed}: Not set`) ? "" : `; --${setting.name} is not set`;
  }
  return reason.startsWith(source) && reason.includes(value) ? "" : `; ${source} is ${value}`;
}

/** Returns the source or the flag of the setting that has caused an error; null if none has. */
function settingSourceAtFault(error: unknown): string | null {
  if (error instanceof ConfigError) return error.source;
  if (error instanceof JoinRefusedError) return "--join";
  if (error instanceof IdentityMismatchError) {
    return error.expected.nodeId === error.found.nodeId ? "--data" : "--id";
  }
  if (error instanceof DirectoryInUseError || error instanceof DirectoryUnusableError) {
    return "--data";
  }
  // Errors from listening have Deno's own classes, so they are recognized by their message.
  return reasonOf(error).startsWith("Cannot listen on ") ? "--listen" : null;
}

/**
 * Replaces Deno's advice to pass `--allow-all`, which cannot help because a node revokes some
 * permissions itself.
 */
function replaceAllowAllAdvice(message: string): string {
  return message.replace(
    /, run again with the --allow-all flag/,
    ": Deno opens /dev, /proc and /sys only with all permissions, and a node drops some of them; " +
      "for files in memory use another tmpfs, such as /run",
  );
}

/**
 * Explains a wrong `--id`: after a member was replaced, its host may still be set to the old id.
 */
function describeNodeIdMismatch(
  given: { readonly nodeId: string },
  found: { readonly nodeId: string },
): string {
  return `Cannot start as ${given.nodeId}: The data directory belongs to ${found.nodeId}; leave out ` +
    "--id to use the id in the directory";
}
