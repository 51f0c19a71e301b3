// The keys of a queue as keys of the store, and the ids by which people name failed messages.

import { storedKeyOf } from "@raftkv/core/deno-kv";
import {
  formatTimeKeyPart,
  QUEUE_ROOT_KEY_PART,
  type QueueKeyCategory,
  WAKE_CONSUMERS_KEY_PART,
} from "../names.ts";
import type { StoreKeyRange } from "./store.ts";

/** Returns the key prefix of a database's queue in the store, or of one part of it, such as `ready`. */
export function prefixOfQueue(database: string, folder?: QueueKeyCategory): string {
  return `${
    storedKeyOf({ database, parts: folder ? [QUEUE_ROOT_KEY_PART, folder] : [QUEUE_ROOT_KEY_PART] })
  }/`;
}

/** Returns the signal key of a queue, which consumers watch to learn of new messages. */
export function signalKeyOf(database: string): string {
  return storedKeyOf({ database, parts: [QUEUE_ROOT_KEY_PART, WAKE_CONSUMERS_KEY_PART] });
}

/** Returns the key range of the delayed messages that are due at a time. */
export function dueMessageRange(database: string, dateMs: number): StoreKeyRange {
  const start = prefixOfQueue(database, "delayed");
  return { start, end: `${start}'${formatTimeKeyPart(dateMs + 1)}'` };
}

/**
 * Parses the time out of a queue message's key, or out of a prefix of that key; null if it has none.
 */
export function parseTimeMsFromKey(key: string): number | null {
  const timeMs = Date.parse(key.split("/")[4]?.slice(1, -1) ?? "");
  return Number.isNaN(timeMs) ? null : timeMs;
}

/**
 * Returns the key under which a retried message becomes ready at `dateMs`; null unless the id
 * consists of a time, serial and revision. The key keeps the serial and versionstamp that make it
 * unique.
 */
export function readyKeyOf(database: string, { id, dateMs }: ReadyKeyParts): string | null {
  const parts = keyPartsOfMessageId(id);
  if (parts === null) return null;
  return storedKeyOf({
    database,
    parts: [QUEUE_ROOT_KEY_PART, "ready", formatTimeKeyPart(dateMs), ...parts.slice(1)],
  });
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
  const rest = key.split("/").slice(4).join("/");
  const [, serial, revision] = /^'[^']+'\/'([\da-z]{8})'\/'([\da-f]{16})0000'$/.exec(rest) ?? [];
  const id = [parseTimeMsFromKey(key)?.toString(36), serial, revision]
    .map((part = "") => part.replace(/^0{1,15}(?=.)/, "")).join("-");
  return keyPartsOfMessageId(id)?.map((part) => `'${part}'`).join("/") === rest ? id : `/${rest}`;
}

/** Returns the key of the failed message with an id; null if the id is malformed. */
export function failedKeyOf(database: string, id: string): string | null {
  if (id.startsWith("/")) return prefixOfQueue(database, "failed") + id.slice(1);
  const parts = keyPartsOfMessageId(id);
  return parts && storedKeyOf({ database, parts: [QUEUE_ROOT_KEY_PART, "failed", ...parts] });
}

function keyPartsOfMessageId(id: string): readonly string[] | null {
  const [, time, serial = "", revision = ""] =
    /^([\da-z]{1,9})-([\da-z]{1,8})-([\da-f]{1,16})$/.exec(id) ?? [];
  if (time === undefined) return null;
  const versionstamp = `${revision.padStart(16, "0")}0000`;
  return [formatTimeKeyPart(parseInt(time, 36)), serial.padStart(8, "0"), versionstamp];
}
