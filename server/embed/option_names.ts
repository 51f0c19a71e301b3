// The names under which a program gives settings, and the error for any other name.

import { IRREGULAR_OPTIONS, optionOf } from "@raftkv/core/api/setting-names";
import { closestString } from "@raftkv/core/closest-string";
import { ConfigError, NODE_SETTINGS, type Setting } from "@raftkv/server";
import { fieldOf } from "@raftkv/server/config";
import type { OpenOptions } from "./options.ts";

/** The options of `RaftKV.open` that do not correspond to a setting of the node. */
const NON_SETTING_OPTIONS: readonly (keyof OpenOptions)[] = [
  "appProtectsApi",
  "token",
  "timeoutMs",
  "onError",
  "onEvent",
  "settings",
];

/** Returns the name of a setting's option. */
export function optionNameOfSetting({ name }: Setting<unknown>): string {
  return optionOf(name);
}

/** Returns the names that a setting may have in `settings`. */
export function settingNameSpellingsOf(setting: Setting<unknown>): readonly string[] {
  return [...new Set([setting.name, fieldOf(setting.name), optionNameOfSetting(setting)])];
}

/**
 * Formats an entry of the `settings` option for messages, as in `settings.heal` or
 * `settings["tls-ca"]`.
 */
export function formatSettingsEntryName(name: string): string {
  return /^\w+$/.test(name) ? `settings.${name}` : `settings[${JSON.stringify(name)}]`;
}

/**
 * Throws for an unknown name among the options or in `settings`, whatever its value. Ignoring a
 * misspelled option could leave the store unprotected.
 *
 * @param further Additional option names that are valid for this call.
 * @throws {ConfigError} if a name is unknown
 */
export function refuseUnknownOptions(
  options: Pick<OpenOptions, "settings">,
  further: readonly string[],
): void {
  const known = [...NODE_SETTINGS.map(optionNameOfSetting), ...NON_SETTING_OPTIONS, ...further];
  const errorOf = (written: string, name: string) => {
    const nearest = nearestOption(name, known);
    const advice = nearest === undefined
      ? "Correct its name, or remove it"
      : `Did you mean the option \`${nearest}\`?`;
    return new ConfigError(written, `There is no such option: ${advice}`);
  };
  for (const name in options) {
    if (!known.includes(name)) throw errorOf(name, name);
  }
  const spellings = NODE_SETTINGS.flatMap(settingNameSpellingsOf);
  for (const name of Object.keys(options.settings ?? {})) {
    if (!spellings.includes(name)) throw errorOf(formatSettingsEntryName(name), name);
  }
}

/**
 * Returns the valid option that an unknown name probably means: one that it misspells, abbreviates
 * or extends.
 */
function nearestOption(name: string, options: readonly string[]): string | undefined {
  const optionByWord = new Map([
    ...options.map((option) => [option.toLowerCase(), option] as const),
    ...Object.entries(IRREGULAR_OPTIONS),
    // The name of the argument of `Deno.openKv`.
    ["path", "directory"],
  ]);
  const words = [...optionByWord.keys()];
  const word = name.toLowerCase().replace(/^raftkv_|[-_]/g, "");
  const nearest = closestString(word, words) ??
    words.find((each) => each.startsWith(word)) ??
    words.find((each) => word.startsWith(each));
  return nearest === undefined ? undefined : optionByWord.get(nearest);
}
