// Turns the options of a program into the configuration of a node, by the table of settings.

import type { TokenSource } from "@raftkv/client";
import { isDeepStrictEqual } from "node:util";
import {
  ConfigError,
  loadNodeConfig,
  MEMORY,
  NODE_SETTINGS,
  type NodeConfig,
  type Setting,
  variableOf,
} from "@raftkv/server";
import {
  type ProgramSettings,
  settingNamesOf,
  SettingReader,
  withoutUrlPassword,
} from "@raftkv/server/config";
import { findMistakenVariable, isWithheld } from "@raftkv/core/api/variables";
import {
  formatSettingsEntryName,
  optionNameOfSetting,
  refuseUnknownOptions,
  settingNameSpellingsOf,
} from "./option_names.ts";
import type { OpenOptions } from "./options.ts";

/** The configuration of an embedded node, as derived from a program's options. */
export interface EmbeddedNodeSetup {
  readonly config: NodeConfig;
  readonly opensPort: boolean;
}

/** The options as a program has passed them, which may lack the required ones. */
type UncheckedOptions = Partial<OpenOptions<TokenSource>>;

/** A setting as the program has given it. */
interface GivenSetting {
  /** The name under which it was given, such as `heal`, `settings.heal` or `RAFTKV_HEAL`. */
  readonly source: string;
  /** The value as text, in the form that the command-line flag takes. */
  readonly text: string;
}

/** The given settings, by the names of their flags. */
type GivenSettings = ReadonlyMap<string, GivenSetting>;

/** The other inputs of {@linkcode collectGivenSettings}. */
interface CollectGivenSettingsOptions {
  /** Additional option names that are valid for this call. */
  readonly further?: readonly string[];
  /** The `RAFTKV_*` variables, which override the options; null if the program reads none. */
  readonly variables?: Readonly<Record<string, string | undefined>> | null;
}

/**
 * Turns a program's options into the configuration of a node.
 *
 * @param further Additional option names that are valid for this call.
 * @throws {TypeError} if the options or `settings` are not an object
 * @throws {ConfigError} if `directory` is missing, an option is unknown or invalid, or two contradict
 *   each other
 */
export function nodeSetupFromOptions(
  options: UncheckedOptions = {},
  further: readonly string[] = [],
): EmbeddedNodeSetup {
  const program = collectGivenSettings(options, { further });
  return {
    config: { ...buildNodeConfig(program), ...readMountOption(options) },
    opensPort: program.given.has("listen") || program.given.has("cluster"),
  };
}

/**
 * Collects the settings from options and variables. Each is valid on its own; their combination is not
 * checked yet.
 *
 * @throws {TypeError} if the options or `settings` are not an object
 * @throws {ConfigError} if an option or a variable is unknown or invalid
 */
export function collectGivenSettings(
  options: UncheckedOptions,
  { further = [], variables = null }: CollectGivenSettingsOptions,
): ProgramSettings {
  if (!isRecord(options)) {
    throw new TypeError(
      `Expected options, such as { directory: "./data" }: ${inspectValue(options)}`,
    );
  }
  if (options.settings !== undefined && !isRecord(options.settings)) {
    throw new TypeError("Expected `settings` to be an object, such as { heartbeatMs: 50 }");
  }
  refuseUnknownOptions(options, further);
  const mistake = findMistakenVariable(Object.keys(variables ?? {}), (name) => variables?.[name]);
  if (mistake !== null) throw new ConfigError(mistake.variable, mistake.reason);
  const reader = new SettingReader({ flags: {}, env: variables ?? {}, file: null }, NODE_SETTINGS);
  const given = new Map<string, GivenSetting>();
  for (const setting of NODE_SETTINGS) {
    const option = readSettingFromOptions(options, setting);
    const source = variableOf(setting.name);
    const text = variables?.[source];
    const variable = text === undefined ? null : { source, text };
    // A withheld variable has no value. It yields to the option, and otherwise prevents the start.
    const found = reader.read(setting) === null ? option ?? variable : variable;
    if (found !== null) given.set(setting.name, found);
  }
  refuseUndefinedSecurityOptions(options, given);
  return { given, style: variables === null ? "options" : "variables" };
}

/**
 * Returns the configuration of a node.
 *
 * @throws {ConfigError} if the directory is missing, or two settings contradict each other
 */
export function buildNodeConfig(program: ProgramSettings): NodeConfig {
  if (!program.given.has("data")) {
    const remedy = `Give a path, such as "./data", or "${MEMORY}" for a store that keeps nothing`;
    throw new ConfigError(settingNamesOf(program).sourceOf("data"), `Not set: ${remedy}`);
  }
  return loadNodeConfig({ flags: {}, env: {}, file: null, program });
}

function readMountOption(
  { appProtectsApi = false }: Partial<OpenOptions<TokenSource>>,
): Pick<NodeConfig, "appProtectsApi"> {
  if (typeof appProtectsApi === "boolean") return appProtectsApi ? { appProtectsApi } : {};
  const source = "appProtectsApi";
  throw new ConfigError(source, `Expected true or false: ${inspectValue(appProtectsApi)}`);
}

/** Returns every option or `settings` entry that names a setting, each with its value. */
function optionEntriesForSetting(
  options: UncheckedOptions,
  setting: Setting<unknown>,
): [string, unknown][] {
  const settings: Readonly<Record<string, unknown>> = options.settings ?? {};
  const option = optionNameOfSetting(setting);
  const mentions = settingNameSpellingsOf(setting).filter((name) => Object.hasOwn(settings, name))
    .map((name): [string, unknown] => [formatSettingsEntryName(name), settings[name]]);
  return option in options ? [[option, Reflect.get(options, option)], ...mentions] : mentions;
}

/** Returns the value of a setting; null if it is not given. */
function readSettingFromOptions(
  options: UncheckedOptions,
  setting: Setting<unknown>,
): GivenSetting | null {
  let first: GivenSetting | null = null;
  for (const [source, value] of optionEntriesForSetting(options, setting)) {
    if (value === undefined || isEmptyOriginList(value, setting)) continue;
    const text = optionValueToFlagText(value, setting);
    if (text === null || (setting.parse(text) === null && !isWithheld(text))) {
      const found = setting.isSecret === true ? "" : `: ${inspectValue(value)}`;
      throw new ConfigError(source, `Expected ${describeExpectedValue(setting)}${found}`);
    }
    first ??= { source, text };
    if (!isDeepStrictEqual(setting.parse(text), setting.parse(first.text))) {
      throw new ConfigError(source, `\`${first.source}\` sets another value: Give only one`);
    }
  }
  return first;
}

/**
 * Whether the value is an empty `corsOrigin` list, which counts as not given. Other empty lists are
 * errors: with an empty `join`, the node would bootstrap a store of its own.
 */
function isEmptyOriginList(value: unknown, { name }: Setting<unknown>): boolean {
  return name === "cors-origin" && Array.isArray(value) && value.length === 0;
}

/** Converts an option's value to the text of the equivalent flag; null if it has the wrong type. */
function optionValueToFlagText(
  value: unknown,
  { name, isList, isSwitch }: Setting<unknown>,
): string | null {
  if (typeof value === "string" || typeof value === "number") return `${value}`;
  if (isSwitch === true && typeof value === "boolean") return value ? "on" : "off";
  if (isList === true && Array.isArray(value)) return value.join(",");
  if (name !== "cluster" || !isRecord(value)) return null;
  return Object.entries(value).map(([id, url]) => `${id}=${url}`).join(",");
}

function describeExpectedValue({ name, expected, isSwitch }: Setting<unknown>): string {
  return isSwitch === true ? "true or false" : EXPECTED_TEXT_BY_LIST_SETTING[name] ?? expected;
}

/** For error messages: the expected form of the options whose flags take comma-separated lists. */
const EXPECTED_TEXT_BY_LIST_SETTING: Readonly<Record<string, string>> = {
  cluster: 'distinct reachable URLs by valid ids, as in { n1: "https://10.0.0.1:8001" }',
  join: 'one or more reachable URLs, as in ["https://10.0.0.1:8001"]',
  "allow-unauthenticated": 'host names without ports, as in ["localhost"], or ["*"] for all',
  "tls-hosts": 'names or addresses without ports, as in ["kv.example.com"]',
  "cors-origin": 'origins, as in ["https://app.example.com"]',
};

/** The settings that secure a node (root token, TLS). Settings of one group are alternatives. */
const SECURITY_SETTING_NAME_GROUPS: readonly (readonly string[])[] = [
  ["root-token", "root-token-file"],
  ["tls-cert"],
];

/**
 * Throws if a root token option or `tlsCert` is present but `undefined`, as an unset environment
 * variable would make it, and no alternative is given. Ignoring it would leave the store
 * unprotected.
 */
function refuseUndefinedSecurityOptions(
  options: UncheckedOptions,
  given: GivenSettings,
): void {
  for (const names of SECURITY_SETTING_NAME_GROUPS) {
    if (names.some((name) => given.has(name))) continue;
    const settings = NODE_SETTINGS.filter(({ name }) => names.includes(name));
    const [mention] = settings.flatMap((setting) => optionEntriesForSetting(options, setting));
    if (mention === undefined) continue;
    const reason = "It is undefined: Give a value, or leave the option out to run without it";
    throw new ConfigError(mention[0], reason);
  }
}

function isRecord(value: unknown): value is object {
  return typeof value === "object" && value !== null && !(Symbol.iterator in value) &&
    !(value instanceof URL);
}

function inspectValue(value: unknown): string {
  return withoutUrlPassword(
    Deno.inspect(value instanceof URL ? value.href : value, { breakLength: Infinity }),
  );
}
