// The setting that lets a node serve without tokens, and under further host names.

import type { Setting } from "./config_sources.ts";
import { isLoopback } from "./listen_address.ts";
import type { SettingNames } from "./setting_names.ts";

/** The value of `--allow-unauthenticated` that allows every host name. */
export const ANY_HOST = "*";

/** The setting `--allow-unauthenticated`. Its value is a list of host names in lower case. */
export const ALLOW_UNAUTHENTICATED_SETTING: Setting<readonly string[]> = {
  name: "allow-unauthenticated",
  meaning: "serve without tokens beyond loopback, and under these further host names, or * for all",
  placeholder: "HOSTS",
  expected: "host names without ports, as in localhost or kv.example.com,kv, or * for all",
  isList: true,
  parse: (text) => {
    const names = text.split(",").map((name) => name.trim().toLowerCase());
    return names.every((name) => name === ANY_HOST || isHostName(name)) ? names : null;
  },
};

interface AccessConfig {
  readonly host: string;
  readonly allowUnauthenticated?: readonly string[];
}

/** Whether the node's address makes it require tokens, whatever its store says. */
export function requiresTokensAtAddress({ host, allowUnauthenticated }: AccessConfig): boolean {
  return !isLoopback(host) && allowUnauthenticated === undefined;
}

/**
 * Returns why a node requires tokens whatever its store says, as a sentence without a full stop; null
 * if it does not.
 */
export function tokenRequirementOf(
  config: AccessConfig & { readonly appToken?: string; readonly names: SettingNames },
): string | null {
  if (config.allowUnauthenticated !== undefined) return null;
  const unless = `requires tokens, unless it has ${config.names.of("allow-unauthenticated")}`;
  if (config.appToken !== undefined) return `The member of an app ${unless}`;
  if (!requiresTokensAtAddress(config)) return null;
  return `A node that listens beyond loopback ${unless}`;
}

/** Whoever writes `off` or `false` takes the setting for a switch, and does not want an open node. */
const SWITCH_VALUE_PATTERN = /^(?:on|off|true|false|yes|no|none|\d+)$/;

function isHostName(name: string): boolean {
  return /^\w[\w.-]*$/.test(name) && !SWITCH_VALUE_PATTERN.test(name) &&
    URL.canParse(`http://${name}`);
}
