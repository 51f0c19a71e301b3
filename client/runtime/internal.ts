/**
 * The client's connections in Deno, for the command line. Any release may change these names.
 *
 * @module
 */

export type { Lookups } from "../connection/lookups.ts";
export { denoSockets, sendingOnce } from "./deno.ts";
export { fetchLookups } from "./deno_lookups.ts";
export { proxyFor } from "./deno_proxy.ts";
