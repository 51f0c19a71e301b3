/**
 * Shows the queues of Deno KV to an operator, and retries or discards their failed messages.
 * `raftkv queue` and the dashboard use it. It needs only the store's own keys and transactions, so it
 * runs in a browser, and no program that uses a queue loads it.
 *
 * @module
 */

export {
  discardFailed,
  type FailedMessageCounts,
  type FailedMessageSelection,
  retryFailed,
  type RetryOrDiscardOptions,
} from "./changes.ts";
export {
  type QueueMessage,
  readFailedMessageEntry,
  readFailedMessagePage,
  readOldestWaitingMessage,
} from "./messages.ts";
export { isQueuePath, prefixOfQueue } from "./paths.ts";
export { listQueues, type QueueState, readQueueState } from "./states.ts";
export type { QueueStore } from "./store.ts";
