// Detects the proxies that the runtime uses for requests.

import { findProxyVariable } from "@raftkv/client/runtime";
import { isLoopback } from "@raftkv/server/direct";

/** Reads a variable of the environment. */
export type ReadEnvVariable = (name: string) => string | undefined;

/**
 * Returns a hint if requests to a URL go through a proxy, and how to avoid it; otherwise an empty
 * text.
 */
export function proxyHint(url: string, env: ReadEnvVariable): string {
  const { hostname, protocol } = new URL(url);
  const isDirect = protocol === "http:" && isLoopback(hostname);
  const found = isDirect ? null : findProxyVariable(new URL(url), env);
  if (found === null || found.isBypassed) return "";
  const value = env(found.variable)!;
  // Without the user and password.
  const proxy = URL.parse(value.includes("://") ? value : `http://${value}`);
  return `sent through the proxy ${proxy?.host ?? "there"} of ${found.variable}; ` +
    `NO_PROXY=${hostname} bypasses it`;
}
