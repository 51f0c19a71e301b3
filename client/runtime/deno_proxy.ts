// HTTP proxies in Deno: tells whether one applies to a URL, and keeps loopback requests away from
// it, since a proxy cannot reach this machine's loopback address.

import { hostAndPortOf } from "@raftkv/core/api/address";
import { deno, type HttpClient } from "./deno_api.ts";

/** Matches the origin of an `http` or `ws` URL whose host is a loopback address or `localhost`. */
const PLAINTEXT_LOOPBACK_ORIGIN =
  /^(?:http|ws):\/\/(?:localhost|127(?:\.\d{1,3}){3}|\[::1\])(?::\d+)?(?=\/|$)/i;

const IPV4 = /^\d{1,3}(?:\.\d{1,3}){3}$/;

/** Whether a URL is an `http` or `ws` URL whose host is a loopback address or `localhost`. */
export function isPlaintextLoopbackUrl(url: string): boolean {
  return PLAINTEXT_LOOPBACK_ORIGIN.test(url);
}

/** Creates Deno HTTP clients that bypass the configured proxy, one for each loopback origin. */
export class ProxyBypass {
  readonly #clients = new Map<string, HttpClient | null>();
  readonly #options: object;

  /** @param options Further options for each `Deno.createHttpClient` call. */
  constructor(options: object = {}) {
    this.#options = options;
  }

  /** Returns an HTTP client that bypasses the proxy for a URL; null to use Deno's default client. */
  clientFor(url: string): HttpClient | null {
    const origin = PLAINTEXT_LOOPBACK_ORIGIN.exec(url)?.[0];
    if (origin === undefined) return null;
    if (!this.#clients.has(origin)) this.#clients.set(origin, this.#create(new URL(origin)));
    return this.#clients.get(origin) ?? null;
  }

  close(): void {
    for (const client of this.#clients.values()) client?.close();
    this.#clients.clear();
  }

  #create(url: URL): HttpClient | null {
    try {
      if (mayUseProxy(url) === false) return null;
      const { host: hostname, port } = hostAndPortOf(url);
      // The runtime has no option for "no proxy". This one overrides the environment.
      const proxy = { transport: "tcp", hostname, port };
      return deno().createHttpClient({ ...this.#options, proxy });
    } catch {
      // Some hosts of Deno lack these functions or this transport.
      return null;
    }
  }
}

/** Whether Deno's requests for a URL may go to a proxy; null if the program may not read the variables. */
export function mayUseProxy(url: URL): boolean | null {
  const { env, permissions } = deno();
  let isKnown = true;
  const read = (variable: string) => {
    const isGranted = permissions.querySync({ name: "env", variable }).state === "granted";
    isKnown &&= isGranted;
    return isGranted ? env.get(variable) : undefined;
  };
  const proxy = findProxyVariable(url, read);
  if (proxy === null) return isKnown ? false : null;
  return !proxy.isBypassed;
}

/**
 * Returns the environment variable that sets a URL's proxy, and whether `NO_PROXY` exempts the URL.
 * Returns null if no such variable is set.
 */
export function findProxyVariable(
  url: URL,
  read: (variable: string) => string | undefined,
): { readonly variable: string; readonly isBypassed: boolean } | null {
  const name = url.protocol === "https:" || url.protocol === "wss:" ? "HTTPS_PROXY" : "HTTP_PROXY";
  const variable = [name, name.toLowerCase(), "ALL_PROXY", "all_proxy"].find((each) => read(each));
  if (variable === undefined) return null;
  const entries = (read("NO_PROXY") || read("no_proxy") || "").split(",");
  const { host } = hostAndPortOf(url);
  return { variable, isBypassed: entries.some((entry) => matchesNoProxyEntry(entry.trim(), host)) };
}

/**
 * Whether an entry of `NO_PROXY` matches a host. The entry may be `*`, a domain, an address or an
 * IPv4 range.
 */
function matchesNoProxyEntry(entry: string, host: string): boolean {
  const [first = "", bits = "32"] = entry.split("/");
  const prefixOf = (address: string) =>
    address.split(".").map((part) => Number(part).toString(2).padStart(8, "0")).join("")
      .slice(0, Number(bits));
  if (IPV4.test(host)) {
    return entry === "*" || (IPV4.test(first) && prefixOf(first) === prefixOf(host));
  }
  return entry === "*" || `.${host}`.endsWith(entry.startsWith(".") ? entry : `.${entry}`);
}
