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

/**
 * Returns a setting's flag, followed by its environment variable and its embedded-node option. The
 * remedy of a health finding gives all three, because a node's status does not say how the node is
 * configured.
 */
export function describeFlagEnvAndOption(flag: `--${string}`): string {
  const name = flag.slice(2);
  return `${flag} (${variableOf(name)}, or the option ${fieldOf(name)})`;
}
