/**
 * The simulated cluster without the production store, the faults and the workloads. The playground
 * imports this module, because it is small enough to load in a web page.
 *
 * @module
 */

export { BaseCluster, memberOf } from "./base_cluster.ts";
export { CALM_NETWORK, type Packet } from "./network.ts";
export type { SimulatedNode } from "./node.ts";
export type { RequestEnd } from "./requests.ts";
export { describeMessage } from "../observe/describe_message.ts";
export type { NodeObserver } from "../observe/observer.ts";
export { ModelStorage } from "../storage/model_storage.ts";
