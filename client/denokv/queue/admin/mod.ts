/**
 * Shows the queues of Deno KV to an operator, and retries or discards their failed messages.
 * `raftkv queue` and the dashboard use it. It needs only the store's own keys and transactions, so it
 * runs in a browser, and no program that uses a queue loads it.
 *
 * @module
 */

export {
  type ChangeOptions,
  discardFailed,
  type FailedMessageCounts,
  type FailedSelection,
  retryFailed,
} from "./changes.ts";
export { failedEntry, failedPage, oldestWaiting, type QueueMessage } from "./messages.ts";
export { prefixOfQueue } from "./paths.ts";
export { listQueues, type QueueState, queueState } from "./states.ts";
export type { QueueStore } from "./store.ts";
