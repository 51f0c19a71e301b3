/**
 * Shows the messages of Deno KV's queues to an operator, and steers queues and schedules.
 * `raftkv queue` and the dashboard use it. It needs only the store's own keys and transactions, so it
 * runs in a browser, and no program that uses a queue loads it.
 *
 * @module
 */

export {
  type ChangeCounts,
  changeMessages,
  type ChangeOptions,
  type MessageSelection,
} from "./changes.ts";
export { setPaused, triggerSchedule } from "./controls.ts";
export {
  type MessagePage,
  type MessageState,
  type QueueMessage,
  readDelayedMessagePage,
  readFailedMessagePage,
  readMessageEntry,
  readOldestWaitingMessage,
} from "./messages.ts";
export type { QueueStore } from "./store.ts";
