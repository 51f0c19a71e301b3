// The keys of a queue as keys of the store. The path of a queue, by which people refer to it, is
// `DATABASE` for the default one, and `DATABASE/NAME` for another.

import { isDatabaseName } from "../api/database_name.ts";
import { denoKeyOf, storedKeyOf } from "../deno_kv/keys.ts";
import {
  formatTimeKeyPart,
  isQueueName,
  NAMED_QUEUES_KEY_PART,
  type QueueFolder,
  rootPartsOf,
  SCHEDULE_QUEUE_PREFIX,
} from "./names.ts";
import type { StoreKeyRange } from "./reader.ts";

/** The folders of the messages that wait for a time. */
export const DELAYED_FOLDERS = ["delayed", "delayed+ids"] as const;

/** Whether a text is the path of a queue. */
export function isQueuePath(path: string): boolean {
  const [database = "", ...names] = path.split("/");
  return isDatabaseName(database) && names.length <= 1 && names.every(isQueueName);
}

/** Whether the path of a queue is that of a schedule. */
export function isSchedulePath(path: string): boolean {
  return path.includes(`/${SCHEDULE_QUEUE_PREFIX}`);
}

/** Returns a key of a queue, from the parts that follow the queue's root. */
export function keyInQueue(path: string, ...parts: readonly string[]): string {
  const [database = "", name] = path.split("/");
  return storedKeyOf({ database, parts: [...rootPartsOf(name), ...parts] });
}

/** Returns the parts of a key that follow its queue's root; null unless they are all strings. */
export function partsInQueueOf(key: string): readonly string[] | null {
  const parts = denoKeyOf(key)?.parts;
  if (!parts?.every((part) => typeof part === "string")) return null;
  return parts.slice(parts[1] === NAMED_QUEUES_KEY_PART ? 3 : 1);
}

/** Returns the key prefix of a queue in the store, or of one part of it, such as `ready`. */
export function prefixOfQueue(
  path: string,
  folder?: QueueFolder | typeof NAMED_QUEUES_KEY_PART,
): string {
  return `${keyInQueue(path, ...folder ? [folder] : [])}/`;
}

/** Splits a folder of delayed messages into those that are due at a time, and the later ones. */
export function splitDelayedFolder(
  path: string,
  folder: QueueFolder,
  { dateMs }: { readonly dateMs: number },
): Readonly<Record<"due" | "later", Exclude<StoreKeyRange, { prefix: string }>>> {
  const border = keyInQueue(path, folder, formatTimeKeyPart(dateMs + 1));
  return {
    due: { start: prefixOfQueue(path, folder), end: border },
    later: { start: border, end: `${keyInQueue(path, folder)}0` },
  };
}

/** Returns the time in the key of a waiting or failed message, or in a prefix of it; null if it has none. */
export function timeMsOfKey(key: string): number | null {
  const timeMs = Date.parse(partsInQueueOf(key.replace(/\/$/, ""))?.[1] ?? "");
  return Number.isNaN(timeMs) ? null : timeMs;
}
