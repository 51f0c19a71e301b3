// The names under which a program gives settings, and the warning about any other name.

import { closestString } from "@raftkv/core/closest-string/internal";
import { ConfigError, NODE_SETTINGS, type Setting } from "@raftkv/server";
import { fieldOf, ROOT_TOKEN } from "@raftkv/server/config/internal";
import type { OpenOptions } from "./options.ts";

/** The settings that a program can give. */
export const SETTINGS: readonly Setting<unknown>[] = [...NODE_SETTINGS, ROOT_TOKEN];

/** The options whose names differ from those in the configuration file. */
const RENAMED: Readonly<Record<string, keyof OpenOptions>> = {
  data: "directory",
  cluster: "members",
};

/** The options that are no settings of the node. */
const OTHER_OPTIONS: readonly (keyof OpenOptions)[] = [
  "token",
  "timeoutMs",
  "onError",
  "onEvent",
  "settings",
];

/** Returns the name of a setting's option. */
export function optionOf({ name }: Setting<unknown>): string {
  return RENAMED[name] ?? fieldOf(name);
}

/** Returns the names that a setting may have in `settings`. */
export function spellingsOf(setting: Setting<unknown>): readonly string[] {
  return [...new Set([setting.name, fieldOf(setting.name), optionOf(setting)])];
}

/** Returns an entry of `settings` as a program writes it. */
export function inSettings(name: string): string {
  return /^\w+$/.test(name) ? `settings.${name}` : `settings[${JSON.stringify(name)}]`;
}

/**
 * Warns on the console of each unknown name. An error would end programs that pass a larger object.
 *
 * @param further The options that only this call has.
 * @throws {ConfigError} if an unknown option looks like a protection
 */
export function warnOfUnknownNames(
  options: Pick<OpenOptions, "settings">,
  further: readonly string[],
): void {
  const known = [...SETTINGS.map(optionOf), ...OTHER_OPTIONS, ...further];
  for (const name of Object.keys(options)) {
    if (known.includes(name)) continue;
    if (PROTECTION.test(name)) throw new ConfigError(name, UNKNOWN_PROTECTION);
    warn(name, nearestOption(name, known));
  }
  const spellings = SETTINGS.flatMap(spellingsOf);
  for (const name of Object.keys(options.settings ?? {})) {
    if (!spellings.includes(name)) warn(inSettings(name), nearestOption(name, known));
  }
}

function warn(written: string, nearest: string | undefined): void {
  const advice = nearest === undefined ? "" : `: Did you mean the option \`${nearest}\`?`;
  console.warn(`RaftKV ignores the unknown option \`${written}\`${advice}`);
}

/** Returns the option that a name misspells, abbreviates or extends. */
function nearestOption(name: string, options: readonly string[]): string | undefined {
  const optionByWord = new Map([
    ...options.map((option) => [option.toLowerCase(), option] as const),
    ...Object.entries(RENAMED),
  ]);
  const words = [...optionByWord.keys()];
  const word = name.toLowerCase().replace(/^raftkv_|[-_]/g, "");
  const nearest = closestString(word, words) ??
    words.find((each) => each.startsWith(word)) ??
    words.find((each) => word.startsWith(each));
  return nearest === undefined ? undefined : optionByWord.get(nearest);
}

/** The names that are meant to protect the store, which would stay open if the node ignored them. */
const PROTECTION = /^(?:root.?token|tls)/i;
const UNKNOWN_PROTECTION =
  "There is no such option: Use rootToken or rootTokenFile, and tlsCert, tlsKey, tlsCa and tlsMode";
