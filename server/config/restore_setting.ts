// The setting that restores a backup.

import { ConfigError, type Setting, type SettingReader } from "./config_sources.ts";

/** The backup that a restore reads. */
export interface RestoreSource {
  /** The path of a file, or the name of a store as `raftkv snapshot list` shows it. */
  readonly name: string;
  /** Whether `name` is the path of a file. */
  readonly isFile: boolean;
  /** The moment to restore, in milliseconds since 1970; null for the latest. */
  readonly momentMs: number | null;
}

/** The declaration of `--restore`. */
export const RESTORE_SETTING: Setting<RestoreSource> = {
  name: "restore",
  meaning: "store or backup file to restore, once; set it on all members",
  placeholder: "STORE[@MOMENT]",
  expected:
    "a store as raftkv snapshot list names it, optionally with a timestamp and its zone, as " +
    "in 5e1f09c3a7d24b68@2027-01-04T09:30:00Z, or the path of a backup file",
  parse(text) {
    const [, name, moment] =
      /^((?:[\da-f]{16}|unknown-[\da-f]+)(?:\.(?:[\da-f]+|lost))?)(?:@(.*))?$/
        .exec(text) ?? [];
    if (name === undefined) {
      return text === "" ? null : { name: text, isFile: true, momentMs: null };
    }
    if (moment === undefined) return { name, isFile: false, momentMs: null };
    try {
      return { name, isFile: false, momentMs: Temporal.Instant.from(moment).epochMilliseconds };
    } catch {
      return null;
    }
  },
};

/**
 * Reads `--restore`.
 *
 * @throws {ConfigError} if the node could not follow it
 */
export function readRestoreConfig(
  reader: SettingReader,
  { hasTarget, hasDirectory }: { readonly hasTarget: boolean; readonly hasDirectory: boolean },
): { readonly restore?: RestoreSource } {
  const restore = reader.read(RESTORE_SETTING);
  if (restore === null) return {};
  const wrong = (reason: string) => new ConfigError(reader.sourceOf(RESTORE_SETTING), reason);
  if (!hasDirectory) throw wrong("A restore needs a data directory");
  if (restore.isFile || hasTarget) return { restore };
  const targets = `${reader.names.of("backup-url")} or ${reader.names.of("backup-dir")}`;
  throw wrong(`Set ${targets} to the place that has the backups of this store`);
}
