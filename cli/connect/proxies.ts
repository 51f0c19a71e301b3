// Detects the proxies that the runtime uses for requests.

import { isLoopback } from "@raftkv/server/direct";

/** Reads a variable of the environment. */
export type ReadVariable = (name: string) => string | undefined;

/**
 * Returns a hint if requests to a URL go through a proxy, and how to avoid it; otherwise an empty
 * text.
 */
export function proxyHint(url: string, env: ReadVariable): string {
  const { hostname, protocol } = new URL(url);
  const isDirect = protocol === "http:" && isLoopback(hostname);
  if (isDirect || isExcepted(hostname, read(env, ["NO_PROXY"]))) return "";
  const found = read(env, [protocol === "https:" ? "HTTPS_PROXY" : "HTTP_PROXY", "ALL_PROXY"]);
  if (found === null) return "";
  // Without the user and password.
  const proxy = URL.parse(found.value.includes("://") ? found.value : `http://${found.value}`);
  return `sent through the proxy ${proxy?.host ?? "there"} of ${found.name}; ` +
    `NO_PROXY=${hostname} bypasses it`;
}

interface Variable {
  readonly name: string;
  readonly value: string;
}

function read(env: ReadVariable, names: readonly string[]): Variable | null {
  for (const name of names.flatMap((each) => [each, each.toLowerCase()])) {
    const value = env(name);
    if (value !== undefined && value !== "") return { name, value };
  }
  return null;
}

/** Whether the list contains the host, a domain above it, or any range of addresses. */
function isExcepted(hostname: string, list: Variable | null): boolean {
  const host = hostname.replace(/^\[(.*)\]$/, "$1");
  return (list?.value ?? "").split(",").map((entry) => entry.trim().replace(/^\./, "")).some((
    entry,
  ) => entry !== "" && (host === entry || host.endsWith(`.${entry}`) || entry.includes("/")));
}
