// Chooses among the runtimes. `deno.ts`, `node.ts` and `web.ts` each say what one offers. Each function here
// chooses one offer, so that a page's bundle has only those that it uses.
//
// Nothing in this folder imports a module of a runtime, so a bundle for a browser builds.

import type { Fetch } from "../connection/http.ts";
import * as deno from "./deno.ts";
import * as node from "./node.ts";
import type { FetchPool, Network } from "./offers.ts";
import type { TlsOptions } from "./tls_options.ts";
import * as web from "./web.ts";

/** The parts of the global scope that name the runtime. */
interface Scope {
  readonly Deno?: object;
  readonly navigator?: { readonly userAgent?: string };
  readonly process?: { readonly versions?: { readonly node?: string }; getBuiltinModule?: unknown };
}

/** Names the runtime. Bun, workerd and Electron count as the web. */
function runtimeOf(scope = globalThis as Scope): "deno" | "node" | "web" {
  // Deno would take 30 ms to load `process`.
  if (scope.Deno !== undefined) return "deno";
  // Those three have the versions of Node too. Node 20 has no navigator.
  const isNode = scope.navigator?.userAgent?.startsWith("Node.js/") ??
    scope.process?.versions?.node !== undefined;
  return isNode ? "node" : "web";
}

/** Whether Node's modules can be loaded, as in Node from 20.16 and in some other runtimes. */
function hasNodeModules(): boolean {
  return (globalThis as Scope).process?.getBuiltinModule !== undefined;
}

/**
 * Returns the runtime's connections for one client.
 *
 * @throws {TypeError} if the runtime takes no certificates
 */
export function networkOf(tls: TlsOptions | undefined, endpoints: readonly string[]): Network {
  const runtime = runtimeOf();
  if (runtime === "deno") return deno.networkOf(tls, endpoints);
  if (runtime === "node" && hasNodeModules()) return node.networkOf(tls);
  if (tls === undefined) {
    return runtime === "node" ? { ...web.network(), lookups: node.fetchLookups } : web.network();
  }
  if (hasNodeModules()) return { ...node.networkOf(tls), webSocket: false };
  throw new TypeError(
    "Cannot use tls: It needs Deno or Node 20.16; a browser has its own settings",
  );
}

/** Returns a form of the runtime's `fetch` that sends each request at most once; null if it has none. */
export function sendingOnce(fetch: Fetch, scope?: Scope): Fetch | null {
  return { deno: deno.sendingOnce(fetch), node: fetch, web: null }[runtimeOf(scope)];
}

/** Returns a `fetch` with one HTTP/2 connection for each node; null if the runtime has none on request. */
export function http2Fetch(tls: TlsOptions = {}): FetchPool | null {
  if (runtimeOf() === "deno") return deno.http2Fetch(tls);
  return hasNodeModules() ? node.http2Fetch(tls) : null;
}

/** Returns a check of whether a proxy, a mock or a tracer may be waiting for a client's HTTP requests to an endpoint. */
export function interceptionOf(tls: TlsOptions | undefined): (endpoint: string) => boolean {
  const runtime = runtimeOf();
  const isIntercepted = runtime === "deno"
    ? deno.interception()
    : () => runtime !== "node" || !hasNodeModules() || node.isIntercepted(tls);
  return (endpoint) => web.hasTracer() || isIntercepted(endpoint);
}

/** Whether the program may connect to a URL without a prompt. */
export function mayReach(url: string): boolean {
  return runtimeOf() !== "deno" || deno.isPermitted(url);
}
