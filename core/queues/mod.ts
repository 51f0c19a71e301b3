/**
 * The keys of the queues and schedules of Deno KV, and their state. Clients, nodes and the tools of
 * operators share them.
 *
 * @module
 */

export { queueFindingsOf } from "./findings.ts";
export {
  formatTimeKeyPart,
  type IdRecord,
  isQueueName,
  placeInQueueOf,
  promotionOf,
  QUEUE_ROOT_KEY_PART,
  type QueueFolder,
  type QueueMarker,
  rootPartsOf,
  SCHEDULE_QUEUE_PREFIX,
  UNREADABLE_ERROR_PREFIX,
} from "./names.ts";
export {
  DELAYED_FOLDERS,
  isQueuePath,
  isSchedulePath,
  keyInQueue,
  partsInQueueOf,
  prefixOfQueue,
  splitDelayedFolder,
  timeMsOfKey,
} from "./paths.ts";
export type { QueueReader, StoreKeyRange } from "./reader.ts";
export {
  type LastRun,
  OVERDUE_AFTER_MS,
  type ScheduleRecord,
  scheduleRecordOf,
  type ScheduleState,
  scheduleStateOf,
} from "./schedules.ts";
export { listQueues, MONITORED_MAX, type QueueState, readQueueState } from "./states.ts";
