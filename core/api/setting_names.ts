// Names a setting in a remedy. The status of a node does not tell how its settings are given.

/** Returns the flag of a setting, followed by its variable and the option of an embedded node. */
export function nameSetting(flag: `--${string}`): string {
  const name = flag.slice(2);
  const variable = `RAFTKV_${name.toUpperCase().replaceAll("-", "_")}`;
  const option = name.replace(/-([a-z])/g, (_, letter) => letter.toUpperCase());
  return `${flag} (${variable}, or the option ${option})`;
}
