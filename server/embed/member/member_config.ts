// The rules by which the configuration of a member differs from that of `RaftKV.open`.

import { ConfigError, derivedTlsOf, type NodeConfig } from "@raftkv/server";
import { type ProgramSettings, settingNamesOf } from "@raftkv/server/config";
import { buildNodeConfig } from "../read_options.ts";

/** The settings that a member must be given, with the error text for each. */
const REQUIRED_SETTING_MESSAGES = [
  ["data", 'A member needs a data directory, such as "./data"'],
  ["listen", 'A member needs an address to listen on, such as "127.0.0.1:8091"'],
] as const;

/**
 * Returns the configuration of a member, with a token for its app. A member without a secret gets a
 * random one, and then does not start if it has peers or would derive its certificate.
 *
 * @throws {ConfigError} if a required setting is missing, or two settings contradict each other
 */
export function memberConfigOf(
  program: ProgramSettings,
): NodeConfig & { readonly appToken: string } {
  const [{ given }, names] = [program, settingNamesOf(program)];
  for (const [id, reason] of REQUIRED_SETTING_MESSAGES) {
    if (!given.has(id)) throw new ConfigError(names.sourceOf(id), reason);
  }
  const isSecretRandom = !given.has("secret") && !given.has("secret-file");
  const settings = new Map(given);
  const source = names.sourceOf("secret");
  if (isSecretRandom) settings.set("secret", { source, text: crypto.randomUUID() });
  const config = buildNodeConfig({ ...program, given: settings });
  if (isSecretRandom && derivedTlsOf(config) !== null) {
    throw new ConfigError(
      source,
      "Not set: The member derives its certificate from the secret, and clients need the CA of that. " +
        `Give all members the same 32 or more random characters, or set ${
          names.of("tls-mode", "off")
        }`,
    );
  }
  return { ...config, isSecretRandom, appToken: crypto.randomUUID() };
}
