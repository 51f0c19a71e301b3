// The keys of a queue as keys of the store, and the names by which people refer to queues and failed
// messages. The path of a queue is `DATABASE` for the default one, and `DATABASE/NAME` for another.

import { isDatabaseName } from "@raftkv/core/api";
import { storedKeyOf } from "@raftkv/core/deno-kv";
import {
  formatTimeKeyPart,
  isQueueName,
  NAMED_QUEUES_KEY_PART,
  type QueueKeyCategory,
  rootPartsOf,
  WAKE_CONSUMERS_KEY_PART,
} from "../names.ts";
import type { StoreKeyRange } from "./store.ts";

/** Whether a text is the path of a queue. */
export function isQueuePath(path: string): boolean {
  const [database = "", ...names] = path.split("/");
  return isDatabaseName(database) && names.length <= 1 && names.every(isQueueName);
}

function keyInQueue(path: string, ...parts: readonly string[]): string {
  const [database = "", name] = path.split("/");
  return storedKeyOf({ database, parts: [...rootPartsOf(name), ...parts] });
}

/** Returns the key prefix of a queue in the store, or of one part of it, such as `ready`. */
export function prefixOfQueue(
  path: string,
  folder?: QueueKeyCategory | typeof NAMED_QUEUES_KEY_PART,
): string {
  return `${keyInQueue(path, ...folder ? [folder] : [])}/`;
}

/** Returns the signal key of a queue, which consumers watch to learn of new messages. */
export function signalKeyOf(path: string): string {
  return keyInQueue(path, WAKE_CONSUMERS_KEY_PART);
}

/** Returns the stored parts of a queue's key that follow its folder. */
function partsAfterFolder(key: string): readonly string[] {
  const parts = key.split("/");
  return parts.slice(parts[3] === `'${NAMED_QUEUES_KEY_PART}'` ? 6 : 4);
}

/** Returns the key range of the delayed messages that are due at a time. */
export function dueMessageRange(path: string, dateMs: number): StoreKeyRange {
  const start = prefixOfQueue(path, "delayed");
  return { start, end: `${start}'${formatTimeKeyPart(dateMs + 1)}'` };
}

/**
 * Parses the time out of a queue message's key, or out of a prefix of that key; null if it has none.
 */
export function parseTimeMsFromKey(key: string): number | null {
  const timeMs = Date.parse(partsAfterFolder(key)[0]?.slice(1, -1) ?? "");
  return Number.isNaN(timeMs) ? null : timeMs;
}

/**
 * Returns the key under which a retried message becomes ready at `dateMs`; null unless the id
 * consists of a time, serial and revision. The key keeps the serial and versionstamp that make it
 * unique.
 */
export function readyKeyOf(path: string, { id, dateMs }: ReadyKeyParts): string | null {
  const parts = keyPartsOfMessageId(id);
  if (parts === null) return null;
  return keyInQueue(path, "ready", formatTimeKeyPart(dateMs), ...parts.slice(1));
}

interface ReadyKeyParts {
  readonly id: string;
  readonly dateMs: number;
}

/**
 * Returns the id of a message: the time, serial and revision of its key, as in `mjn3k2xq-4f-1a2`.
 * For a key in any other format, the id is a slash followed by the rest of the key.
 */
export function idOfKey(key: string): string {
  const rest = partsAfterFolder(key).join("/");
  const [, serial, revision] = /^'[^']+'\/'([\da-z]{8})'\/'([\da-f]{16})0000'$/.exec(rest) ?? [];
  const id = [parseTimeMsFromKey(key)?.toString(36), serial, revision]
    .map((part = "") => part.replace(/^0{1,15}(?=.)/, "")).join("-");
  return keyPartsOfMessageId(id)?.map((part) => `'${part}'`).join("/") === rest ? id : `/${rest}`;
}

/** Returns the key of the failed message with an id; null if the id is malformed. */
export function failedKeyOf(path: string, id: string): string | null {
  if (id.startsWith("/")) return prefixOfQueue(path, "failed") + id.slice(1);
  const parts = keyPartsOfMessageId(id);
  return parts && keyInQueue(path, "failed", ...parts);
}

function keyPartsOfMessageId(id: string): readonly string[] | null {
  const [, time, serial = "", revision = ""] =
    /^([\da-z]{1,9})-([\da-z]{1,8})-([\da-f]{1,16})$/.exec(id) ?? [];
  if (time === undefined) return null;
  const versionstamp = `${revision.padStart(16, "0")}0000`;
  return [formatTimeKeyPart(parseInt(time, 36)), serial.padStart(8, "0"), versionstamp];
}
