// Reads single messages of a queue, to show them to an operator.

import type { KeyValueJson } from "@raftkv/core/api";
import { printValue } from "@raftkv/core/deno-kv";
import { parseStoredObject, type StoredObjectProperties } from "@raftkv/core/deno-kv/object";
import {
  DELAYED_FOLDERS,
  type IdRecord,
  keyInQueue,
  prefixOfQueue,
  splitDelayedFolder,
  timeMsOfKey,
  UNREADABLE_ERROR_PREFIX,
} from "@raftkv/core/queues";
import { idOfKey, keyOfId, MESSAGE_ID_PREFIX } from "./message_ids.ts";
import type { QueueStore } from "./store.ts";

/** The states of the messages that an operator can change. */
export type MessageState = "failed" | "delayed";

/** One page of messages. `next` is the `after` of the following page, or null on the last. */
export interface MessagePage {
  /** The messages. */
  readonly messages: readonly QueueMessage[];
  /** The position at which the next page begins. */
  readonly next: string | null;
}

/** A waiting or failed queue message, as it is shown to an operator. */
export interface QueueMessage {
  /** The id by which an operator selects the message among the failed or delayed ones of its queue. */
  readonly id: string;
  /** The message's key in the store. */
  readonly key: string;
  /**
   * The time at which the message is due, or failed for good, in milliseconds since 1970; null
   * if its key holds no time.
   */
  readonly timeMs: number | null;
  /** The number of failed delivery attempts. */
  readonly attempts: number;
  /**
   * The stored error of the last attempt, or the reason why a listener could not decode the message;
   * else null.
   */
  readonly error: string | null;
  /** The interval in milliseconds at which the message repeats; null if it does not. */
  readonly repeatMs: number | null;
  /**
   * The message's value in the notation of Deno KV, as one line that is safe to show. A long value
   * is truncated.
   */
  readonly value: string;
  /**
   * Whether the message can be put back into the queue, which requires that a listener can decode it.
   */
  readonly isRetryable: boolean;
}

const VALUE_PREVIEW_LENGTH_MAX = 300;

/** Returns the ready message that has waited longest. */
export async function readOldestWaitingMessage(
  store: QueueStore,
  path: string,
  { dateMs }: { readonly dateMs: number },
): Promise<QueueMessage | null> {
  const ranges = [
    { prefix: prefixOfQueue(path, "ready") },
    ...DELAYED_FOLDERS.map((folder) => splitDelayedFolder(path, folder, { dateMs }).due),
  ];
  const pages = await Promise.all(ranges.map((range) => store.listPage({ ...range, limit: 1 })));
  const messages = pages.flatMap(({ items }) => items.map(messageOf));
  return messages.sort((one, other) => (one.timeMs ?? 0) - (other.timeMs ?? 0))[0] ?? null;
}

/**
 * Returns failed messages, the newest first.
 *
 * @param options `after` is the `next` of the previous page.
 */
export async function readFailedMessagePage(
  store: QueueStore,
  path: string,
  { limit, after = "" }: { readonly limit: number; readonly after?: string | undefined },
): Promise<MessagePage> {
  const prefix = prefixOfQueue(path, "failed");
  const end = keyOfId(after, { path, folder: "failed" });
  const range = end === null ? { prefix } : { start: prefix, end };
  const { items, cursor } = await store.listPage({ ...range, limit, reverse: true });
  const messages = items.map(messageOf);
  return { messages, next: cursor === null ? null : messages.at(-1)?.id ?? null };
}

/**
 * Returns the messages that are not due at `dateMs`, the earliest first.
 *
 * @param options `after` is the `next` of the previous page.
 */
export async function readDelayedMessagePage(
  store: QueueStore,
  path: string,
  { limit, after, dateMs }: {
    readonly limit: number;
    readonly after?: string | undefined;
    readonly dateMs: number;
  },
): Promise<MessagePage> {
  const pages = await Promise.all(DELAYED_FOLDERS.map(async (folder) => {
    const prefix = prefixOfQueue(path, folder);
    const { later } = splitDelayedFolder(path, folder, { dateMs });
    const start = after === undefined ? later.start : `${prefix}${after}\0`;
    const { items, cursor } = await store.listPage({ ...later, start, limit });
    return {
      cursor,
      items: items.map((entry) => ({ entry, rest: entry.key.slice(prefix.length) })),
    };
  }));
  const merged = pages.flatMap(({ items }) => items).sort((a, b) => a.rest < b.rest ? -1 : 1);
  // A page that was cut short by its size says nothing about the times after its end.
  const ends = pages.flatMap(({ items, cursor }) => cursor === null ? [] : items.at(-1)!.rest);
  const shown = merged.filter(({ rest }) => ends.every((end) => rest <= end)).slice(0, limit);
  const isLast = ends.length === 0 && shown.length === merged.length;
  return {
    messages: shown.map(({ entry }) => messageOf(entry)),
    next: isLast ? null : shown.at(-1)!.rest,
  };
}

/** Returns the entry of the failed or delayed message with an id; null if there is none. */
export async function readMessageEntry(
  store: QueueStore,
  { path, state, id }: { readonly path: string; readonly state: MessageState; readonly id: string },
): Promise<KeyValueJson | null> {
  let key = keyOfId(id, { path, folder: state });
  if (state === "delayed" && id.startsWith(MESSAGE_ID_PREFIX)) {
    const messageId = id.slice(MESSAGE_ID_PREFIX.length);
    const { time }: IdRecord = Object(await store.valueAt(keyInQueue(path, "ids", messageId)));
    key = typeof time === "string" ? keyInQueue(path, "delayed+ids", time, messageId) : null;
  }
  if (key === null) return null;
  const { items: [entry] } = await store.listPage({ prefix: key, limit: 1 });
  return entry?.key === key ? entry : null;
}

/**
 * Returns the stored object of a failed message if it can be retried; else null. It cannot if its
 * key or value has another form, or if its error says that a listener has stored raw bytes in place of
 * a value that it could not decode. No handler must get those.
 */
export function retryableObjectOf(entry: KeyValueJson): StoredObjectProperties | null {
  const object = parseStoredObject(encodedValueOfEntry(entry));
  if (!object?.property("value") || idOfKey(entry.key).startsWith("/")) return null;
  const error = `${object.primitive("error")}`.replace(/^TypeError: /, "");
  return error.startsWith(`${UNREADABLE_ERROR_PREFIX}: `) ? null : object;
}

function messageOf(entry: KeyValueJson): QueueMessage {
  const encoded = encodedValueOfEntry(entry);
  const object = parseStoredObject(encoded);
  const [attempts, repeatMs] = ["attempts", "repeatMs"].map((name) => object?.primitive(name));
  const error = object?.primitive("error") ?? object?.primitive("lastError");
  const printed = printValue(object?.property("value") ?? encoded, {
    lengthMax: VALUE_PREVIEW_LENGTH_MAX,
  });
  const value = printed ?? `${encoded.value.length} bytes of an unknown form`;
  const cut = value.slice(0, VALUE_PREVIEW_LENGTH_MAX).toWellFormed();
  return {
    id: idOfKey(entry.key),
    key: entry.key,
    timeMs: timeMsOfKey(entry.key),
    attempts: typeof attempts === "number" ? attempts : 0,
    error: typeof error === "string" ? error : null,
    repeatMs: typeof repeatMs === "number" ? repeatMs : null,
    value: value.length > VALUE_PREVIEW_LENGTH_MAX ? `${cut}…` : value,
    isRetryable: retryableObjectOf(entry) !== null,
  };
}

function encodedValueOfEntry(
  { value, encoding }: KeyValueJson,
): Parameters<typeof parseStoredObject>[0] {
  return encoding === "base64"
    ? { encoding: "bytes", value: Uint8Array.fromBase64(value as string) }
    : { encoding: "json", value: new TextEncoder().encode(JSON.stringify(value)) };
}
