// Reads single messages of a queue, to show them to an operator.

import type { KeyValueJson } from "@raftkv/core/api";
import { printValue } from "@raftkv/core/deno-kv";
import { parseStoredObject, type StoredObjectProperties } from "@raftkv/core/deno-kv/object";
import { UNREADABLE_ERROR_PREFIX } from "../names.ts";
import {
  dueMessageRange,
  failedKeyOf,
  idOfKey,
  parseTimeMsFromKey,
  prefixOfQueue,
} from "./paths.ts";
import type { QueueStore } from "./store.ts";

/** A waiting or failed queue message, as it is shown to an operator. */
export interface QueueMessage {
  /** The id by which an operator selects the message among the failed ones of its queue. */
  readonly id: string;
  /** The message's key in the store. */
  readonly key: string;
  /**
   * The time at which the message became due, or failed for good, in milliseconds since 1970; null
   * if its key holds no time.
   */
  readonly timeMs: number | null;
  /** The number of failed delivery attempts. */
  readonly attempts: number;
  /**
   * The stored error of the last attempt if the message has failed for good, or the reason why a
   * listener could not decode it; else null.
   */
  readonly error: string | null;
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
  const ranges = [{ prefix: prefixOfQueue(path, "ready") }, dueMessageRange(path, dateMs)];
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
): Promise<{ readonly messages: readonly QueueMessage[]; readonly next: string | null }> {
  const prefix = prefixOfQueue(path, "failed");
  const end = failedKeyOf(path, after);
  const range = end === null ? { prefix } : { start: prefix, end };
  const { items, cursor } = await store.listPage({ ...range, limit, reverse: true });
  const messages = items.map(messageOf);
  return { messages, next: cursor === null ? null : messages.at(-1)?.id ?? null };
}

/** Returns the entry of the failed message with an id; null if there is none. */
export async function readFailedMessageEntry(
  store: QueueStore,
  { path, id }: { readonly path: string; readonly id: string },
): Promise<KeyValueJson | null> {
  const key = failedKeyOf(path, id);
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
  const [attempts, error] = ["attempts", "error"].map((name) => object?.primitive(name));
  const printed = printValue(object?.property("value") ?? encoded, {
    lengthMax: VALUE_PREVIEW_LENGTH_MAX,
  });
  const value = printed ?? `${encoded.value.length} bytes of an unknown form`;
  const cut = value.slice(0, VALUE_PREVIEW_LENGTH_MAX).toWellFormed();
  return {
    id: idOfKey(entry.key),
    key: entry.key,
    timeMs: parseTimeMsFromKey(entry.key),
    attempts: typeof attempts === "number" ? attempts : 0,
    error: typeof error === "string" ? error : null,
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
