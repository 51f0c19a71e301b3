// Names a setting in the remedy of a health finding. A node's status does not say whether the node is
// configured by flags, environment variables or options, so the remedy gives all three names.

/** Returns a setting's flag, followed by its environment variable and its embedded-node option. */
export function describeFlagEnvAndOption(flag: `--${string}`): string {
  const name = flag.slice(2);
  const variable = `RAFTKV_${name.toUpperCase().replaceAll("-", "_")}`;
  const option = name.replace(/-([a-z])/g, (_, letter) => letter.toUpperCase());
  return `${flag} (${variable}, or the option ${option})`;
}
