/**
 * Runs a node for `@raftkv/embed`. These names are outside the promise of compatibility: any release may
 * change them.
 *
 * @module
 */

export { startEmbeddedNode, type StoreNode } from "./node/start_node.ts";
