/**
 * The client's connections in Deno, for the command line and the preload of Deno KV.
 *
 * @module
 */

export type { DnsLookupTracker } from "../connection/lookups.ts";
export { withPlainTextCheck } from "../connection/plain_text_check.ts";
export { systemTimers, wallClockMsOf } from "../time/timers.ts";
export { keepsTls, refuseClearText } from "../wire/endpoint_url.ts";
export { withCaRenewal } from "./ca_renewal.ts";
export { unrefRuntimeTimer } from "./idle_sockets.ts";
export { denoSocketOpener, isTestRun, withoutFetchResends } from "./deno.ts";
export { fetchDnsTracker } from "./deno_lookups.ts";
export { findProxyVariable } from "./deno_proxy.ts";
