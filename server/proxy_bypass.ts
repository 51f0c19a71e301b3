/**
 * HTTP connections without the proxy of the environment, for programs that talk to a cluster.
 *
 * @module
 */

export { isLoopback } from "./config/listen_address.ts";
export { type DirectWay, directWay } from "./host/system_proxy_bypass.ts";
