/**
 * The cost of a write.
 *
 * @module
 */

export { writeCostOf } from "@raftkv/core/internal";
