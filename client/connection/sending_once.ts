// Keeps the runtime's `fetch` from sending a request again when a reused connection breaks.

import type { Fetch } from "./http.ts";

/** The parts of the global scope that name the runtime. */
interface Scope {
  readonly Deno?: object;
  readonly navigator?: { readonly userAgent?: string };
  readonly process?: { readonly versions?: { readonly node?: string } };
}

/** Returns a form of the runtime's `fetch` that sends each request at most once; null if it has none. */
export function sendingOnce(fetch: Fetch, scope: Scope = globalThis as Scope): Fetch | null {
  if (scope.Deno !== undefined) {
    // Deno streams a blob, and cannot send a stream again.
    return (url, init) => fetch(url, { ...init, body: new Blob([init.body as BlobPart ?? ""]) });
  }
  return isDenoOrNode(scope) ? fetch : null;
}

/** Whether the program runs in Deno or in Node itself. */
export function isDenoOrNode(scope: Scope = globalThis as Scope): boolean {
  if (scope.Deno !== undefined) return true;
  // Bun, workerd and Electron have the versions of Node too. Node 20 has no navigator.
  return scope.navigator?.userAgent?.startsWith("Node.js/") ??
    scope.process?.versions?.node !== undefined;
}
