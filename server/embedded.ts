/**
 * Runs a node for `@raftkv/embed`. These names are outside the promise of compatibility: any release may
 * change them.
 *
 * @module
 */

export { activeTraceHeaders } from "./monitor/route_monitor.ts";
export { SAME_TURN_RESPONSE_LENGTH_MAX } from "./node/direct_calls.ts";
export { startMachine } from "./node/start_machine.ts";
export { startEmbeddedNode, type StoreNode } from "./node/start_node.ts";
export type { AddSessionProposalWaiter } from "./service/requests/proposal_listeners.ts";
