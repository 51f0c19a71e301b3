// Chooses the implementation for the current runtime: `deno.ts`, `node.ts` or `web.ts`. There is a
// separate function for each capability, so that a page's bundle contains only those that it uses.
//
// Nothing in this folder imports a module of a runtime, so a bundle for a browser builds.

import type { Fetch } from "../connection/http.ts";
import * as deno from "./deno.ts";
import * as node from "./node.ts";
import type { FetchPool, Network } from "./network.ts";
import type { TlsOptions } from "./tls_options.ts";
import * as web from "./web.ts";

/** The globals from which the JavaScript runtime is detected. */
interface RuntimeGlobals {
  readonly Deno?: object;
  readonly navigator?: { readonly userAgent?: string };
  readonly process?: { readonly getBuiltinModule?: unknown };
}

/** Detects the JavaScript runtime. Bun, workerd and Electron count as `web`. */
function detectRuntime(scope = globalThis as RuntimeGlobals): "deno" | "node" | "web" {
  // Deno would take 30 ms to load `process`.
  if (scope.Deno !== undefined) return "deno";
  // Bun, workerd and Electron also set `process.versions.node`.
  return scope.navigator?.userAgent?.startsWith("Node.js/") ? "node" : "web";
}

/** Whether Node's modules can be loaded, as in Node and in some other runtimes. */
function canLoadNodeBuiltins(): boolean {
  return (globalThis as RuntimeGlobals).process?.getBuiltinModule !== undefined;
}

/**
 * Creates the `fetch`, WebSocket opener and DNS tracker of one client, for the current runtime.
 *
 * @throws {TypeError} if `tls` is given and the runtime does not support custom certificates
 */
export function createNetwork(tls: TlsOptions | undefined, endpoints: readonly string[]): Network {
  const runtime = detectRuntime();
  if (runtime === "deno") return deno.createDenoNetwork(tls, endpoints);
  if (runtime === "node") return node.createNodeNetwork(tls);
  if (tls === undefined) return web.createWebNetwork();
  if (canLoadNodeBuiltins()) return { ...node.createNodeNetwork(tls), webSocket: false };
  throw new TypeError(
    "Cannot use tls: It needs Deno or Node; a browser has its own settings",
  );
}

/** Returns a form of the runtime's `fetch` that sends each request at most once; null if it has none. */
export function nonResendingFetch(fetch: Fetch, scope?: RuntimeGlobals): Fetch | null {
  return { deno: deno.withoutFetchResends(fetch), node: fetch, web: null }[detectRuntime(scope)];
}

/**
 * Returns a `fetch` with one HTTP/2 connection for each node; null if the runtime cannot be told to
 * use HTTP/2.
 */
export function http2Fetch(tls: TlsOptions = {}): FetchPool | null {
  if (detectRuntime() === "deno") return deno.http2Fetch(tls);
  return canLoadNodeBuiltins() ? node.http2Fetch(tls) : null;
}

/**
 * Returns a function that tells whether a proxy, mock or tracer may need to see the requests to an
 * endpoint, so that they must use HTTP.
 */
export function createInterceptionCheck(
  tls: object | undefined,
): (endpoint: string) => boolean {
  const runtime = detectRuntime();
  const isIntercepted = runtime === "deno"
    ? deno.createDenoInterceptionCheck()
    : () => runtime !== "node" || node.isIntercepted(tls);
  return (endpoint) => web.hasTracer() || isIntercepted(endpoint);
}

/** Whether the program may connect to a URL without a prompt. */
export function hasNetPermission(url: string): boolean {
  return detectRuntime() !== "deno" || deno.hasNetPermissionInDeno(url);
}
