// The three spellings of a setting: the flag `--heartbeat-ms`, the variable `RAFTKV_HEARTBEAT_MS`,
// and the field or option `heartbeatMs`.

/** Returns the environment variable of a setting: `RAFTKV_HEARTBEAT_MS` for `heartbeat-ms`. */
export function variableOf(name: string): string {
  return `RAFTKV_${name.replaceAll("-", "_").toUpperCase()}`;
}

/** Returns a setting's field name in the configuration file: `heartbeatMs` for `heartbeat-ms`. */
export function fieldOf(name: string): string {
  return name.replace(/-([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

/** The settings whose option is not named like their field. */
export const IRREGULAR_OPTIONS: Readonly<Record<string, string>> = {
  data: "directory",
  cluster: "members",
};

/** Returns the option of an embedded node for a setting. */
export function optionOf(name: string): string {
  return IRREGULAR_OPTIONS[name] ?? fieldOf(name);
}

/**
 * Returns a setting's flag, followed by its environment variable and its embedded-node option. A
 * message gives all three if its writer cannot know how the node is configured, as in the remedy of
 * a health finding.
 */
export function describeFlagEnvAndOption(flag: `--${string}`, value?: string): string {
  const name = flag.slice(2);
  return `${value === undefined ? flag : `${flag} ${value}`} (${variableOf(name)}, or the option ${
    optionOf(name)
  })`;
}
