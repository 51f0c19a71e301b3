// Reads settings from flags, environment and file.

import { fieldOf, variableOf } from "@raftkv/core/api/setting-names";
import { parseDuration, UNIT_MS } from "@raftkv/core/duration";
import { parseSize } from "./size_units.ts";
import { FLAG_NAMES, SettingNames } from "./setting_names.ts";
import { isWithheld, type SettingId } from "@raftkv/core/api/variables";

export { fieldOf, variableOf };

/**
 * The places from which a node reads its settings. Flags override the environment, which overrides
 * the file.
 */
export interface ConfigSources {
  /** Flags by their names without dashes: `{ "heartbeat-ms": "100" }`. */
  readonly flags: Readonly<Record<string, string | undefined>>;
  /** The environment variables, by name. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The configuration file, or null if there is none. */
  readonly file: ConfigFile | null;
  /** The settings of a program that embeds the node. They override all others. */
  readonly program?: ProgramSettings;
}

/** The settings that a program has given. */
export interface ProgramSettings {
  /** By the id of each setting: the name under which it was given, and its value as in a flag. */
  readonly given: ReadonlyMap<string, { readonly source: string; readonly text: string }>;
  /** How messages name a setting that it has not given. */
  readonly style: "options" | "variables";
}

/** Returns the names that the messages of a node give to its settings. */
export function settingNamesOf(program: ProgramSettings | undefined): SettingNames {
  if (program === undefined) return FLAG_NAMES;
  const written = program.given.entries().map(([id, { source }]) => [id, source] as const);
  return new SettingNames(program.style, new Map(written));
}

/** The content of a configuration file. */
interface ConfigFile {
  /** The path of the file, for error messages. */
  readonly path: string;
  /** The text of the file, which must be a JSON object. */
  readonly text: string;
}

/**
 * The definition of one setting. A setting has three spellings: the flag `--heartbeat-ms`, the
 * variable `RAFTKV_HEARTBEAT_MS`, and the field `"heartbeatMs"` of the configuration file.
 */
export interface Setting<T> {
  /** The name of the flag without the leading dashes, such as `heartbeat-ms`. */
  readonly name: string;
  /** A description in a few words, for `--help`. */
  readonly meaning: string;
  /** The word that stands for the value in `--help`, such as `URL`, `FILE`, `SIZE` or `MS`. */
  readonly placeholder?: string;
  /** A description of the valid values, which follows "Expected" in an error message. */
  readonly expected: string;
  /** Whether the value is secret: messages do not show it, and it cannot be a flag. */
  readonly isSecret?: true;
  /** Whether the value is a list with commas, which may be an array of strings in the file. */
  readonly isList?: true;
  /** Whether the value is `on` or `off`, which a program gives as a boolean. */
  readonly isSwitch?: true;
  /** Parses the value. Returns null if it is invalid. */
  parse(text: string): T | null;
}

/** Thrown if a setting is invalid or contradicts another, so that the node cannot start. */
export class ConfigError extends Error {
  /** Always `ConfigError`. */
  override readonly name = "ConfigError";
  /** The source of the value: a flag, a variable, a field of the file, or a default. */
  readonly source: string;

  /**
   * Creates an error with the message `source: reason`.
   *
   * @param reason What is wrong with the value.
   */
  constructor(source: string, reason: string) {
    super(`${source}: ${reason}`);
    this.source = source;
  }
}

/** Creates a setting for a time in milliseconds, at most an hour. */
export function durationSettingUpToAnHour(name: string, meaning: string): Setting<number> {
  return durationSetting({ name, meaning, min: 1, max: UNIT_MS.hour });
}

/** Creates a setting for a number of milliseconds, which may be a duration with units, as in `1h30m`. */
export function durationSetting(options: Parameters<typeof integerSetting>[0]): Setting<number> {
  const plain = integerSetting(options);
  return {
    ...plain,
    placeholder: "MS",
    expected: `${plain.expected} (milliseconds), or a duration in that range with units, ` +
      "as in 500ms, 90s or 1h30m",
    parse: (text) => plain.parse(`${parseDuration(text) ?? text}`),
  };
}

/** Creates a setting for the path of a file. */
export function filePathSetting(name: string, meaning: string): Setting<string> {
  const parse = (text: string) => text === "" ? null : text;
  return { name, meaning, placeholder: "FILE", expected: "a path", parse };
}

/** Creates a setting for the path of a directory. */
export function directoryPathSetting(name: string, meaning: string): Setting<string> {
  return { ...filePathSetting(name, meaning), placeholder: "DIR" };
}

/** Creates a setting whose value must be one of `names`. */
export function choiceSetting<Name extends string>(
  name: string,
  { meaning, names, placeholder = names.join("|") }: {
    readonly meaning: string;
    readonly names: readonly Name[];
    readonly placeholder?: string;
  },
): Setting<Name> {
  const parse = (text: string) => names.find((each) => each === text) ?? null;
  return { name, meaning, placeholder, expected: `one of ${names.join(", ")}`, parse };
}

/** Creates a setting that is `on` or `off`. */
export function onOffSetting(name: string, meaning: string): Setting<"on" | "off"> {
  return { ...choiceSetting(name, { meaning, names: ["on", "off"] }), isSwitch: true };
}

/** Creates a setting for a whole number from `min` to `max`. */
export function integerSetting(
  { name, meaning, min, max }: {
    readonly name: string;
    readonly meaning: string;
    readonly min: number;
    readonly max: number;
  },
): Setting<number> {
  return {
    name,
    meaning,
    placeholder: "N",
    expected: `a whole number from ${min} to ${max}`,
    parse: (text) => {
      const value = /^\d{1,13}$/.test(text) ? Number(text) : NaN;
      return value >= min && value <= max ? value : null;
    },
  };
}

/** Creates a setting for a number of bytes, which may have a binary unit, as in `64MiB`. */
export function byteSizeSetting(options: Parameters<typeof integerSetting>[0]): Setting<number> {
  const plain = integerSetting(options);
  return {
    ...plain,
    placeholder: "SIZE",
    expected:
      `${plain.expected} (bytes), or a size in that range with the unit KiB, MiB, GiB or TiB`,
    parse: (text) => plain.parse(`${parseSize(text) ?? text}`),
  };
}

/** Reads settings from their sources. */
export class SettingReader {
  /** The names of the settings in messages. */
  readonly names: SettingNames;
  readonly #sources: ConfigSources;
  readonly #fields: ReadonlyMap<string, unknown>;

  /**
   * Parses the configuration file, if there is one.
   *
   * @param settings All settings; the file may have no others.
   * @throws {ConfigError} if the file is not a JSON object with these settings
   */
  constructor(sources: ConfigSources, settings: readonly Setting<unknown>[]) {
    this.#sources = sources;
    this.names = settingNamesOf(sources.program);
    this.#fields = sources.file === null ? new Map() : parseFile(sources.file, settings);
  }

  /**
   * Returns the value of a setting; null if no source has it. A flag or variable that is empty
   * counts as given.
   *
   * @throws {ConfigError} if the value is invalid
   */
  read<T>(setting: Setting<T>): T | null {
    const found = this.#find(setting);
    if (found === null) return null;
    const text = settingValueToText(found.given, setting.isList);
    const value = text === null ? null : setting.parse(text);
    if (value !== null) return value;
    const shown = setting.isSecret === true ? "" : `: ${this.quote(setting)}`;
    throw new ConfigError(found.source, `Expected ${setting.expected}${shown}`);
  }

  /**
   * Returns where a setting's value comes from, for messages: its flag, its variable, its field in
   * the file, or `default of --NAME`.
   */
  sourceOf(setting: Setting<unknown>): string {
    return this.#find(setting)?.source ??
      `default of ${this.names.sourceOf(setting.name as SettingId)}`;
  }

  /** Returns the value of a setting as JSON, for a message; null if no source has it. */
  quote(setting: Setting<unknown>): string | null {
    const found = this.#find(setting);
    if (found === null) return null;
    return withoutUrlPassword(
      JSON.stringify(settingValueToText(found.given, setting.isList) ?? found.given),
    );
  }

  /**
   * Refuses settings that depend on one that is missing. Whoever gives them relies on a protection
   * that the node would not have.
   *
   * @param missing The name of the missing setting, for the message.
   * @throws {ConfigError} if one of them is given
   */
  refuseWithout(missing: string, dependents: readonly Setting<unknown>[]): void {
    const [found] = dependents.flatMap((setting) => this.#find(setting) ?? []);
    if (found) throw new ConfigError(found.source, `It has no effect without ${missing}`);
  }

  /**
   * Refuses to go without a credential that `raftkv run` has withheld.
   *
   * @param alternatives The settings that can give the credential.
   * @throws {ConfigError} if one of them has the placeholder, and none has a value
   */
  refuseWithheld(alternatives: readonly Setting<unknown>[]): void {
    const found = alternatives.flatMap((setting) => this.#findAll(setting));
    if (found.length === 0 || found.some(({ given }) => !isWithheld(given))) return;
    throw new ConfigError(
      found[0]!.source,
      "raftkv run has withheld it, and the node would start unprotected: Set it in the command " +
        "after --, as with env NAME=VALUE",
    );
  }

  #find(setting: Setting<unknown>): { source: string; given: unknown } | null {
    return this.#findAll(setting).find(({ given }) => !isWithheld(given)) ?? null;
  }

  /** Returns the values of a setting in all sources; the first overrides the others. */
  #findAll({ name, isSecret }: Setting<unknown>): { source: string; given: unknown }[] {
    const { flags, env, file, program } = this.#sources;
    const option = program?.given.get(name);
    return [
      ...option === undefined ? [] : [{ source: option.source, given: option.text }],
      ...isSecret === true ? [] : [{ source: `--${name}`, given: flags[name] }],
      { source: variableOf(name), given: env[variableOf(name)] },
      { source: `${file?.path}: "${fieldOf(name)}"`, given: this.#fields.get(fieldOf(name)) },
    ].filter(({ given }) => given !== undefined);
  }
}

/** Hides the user and password of a URL in a text, so that a message may show it. */
export function withoutUrlPassword(text: string): string {
  const [start, end] = [text.indexOf("://"), text.lastIndexOf("@")];
  return start < 0 || end < start ? text : `${text.slice(0, start)}://…${text.slice(end)}`;
}

/**
 * Returns a value as text: a string, a number, or for a list setting an array of strings. Returns
 * null for other types.
 */
function settingValueToText(field: unknown, isList = false): string | null {
  if (isList && Array.isArray(field) && field.every((part) => typeof part === "string")) {
    return field.join(",");
  }
  return typeof field === "string" ? field : typeof field === "number" ? `${field}` : null;
}

function parseFile(
  { path, text }: ConfigFile,
  settings: readonly Setting<unknown>[],
): ReadonlyMap<string, unknown> {
  const json = parseJson(text);
  if (typeof json !== "object" || json === null || Array.isArray(json)) {
    throw new ConfigError(path, "Expected a JSON object");
  }
  const fields = new Map<string, unknown>(Object.entries(json));
  const known = new Set(settings.map((setting) => fieldOf(setting.name)));
  for (const name of fields.keys()) {
    if (!known.has(name)) throw new ConfigError(path, `Unknown setting: "${name}"`);
  }
  return fields;
}

/** Returns undefined if the text is not JSON. */
function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
