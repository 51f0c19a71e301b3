// Reads single messages of a queue for people.

import type { KeyValueJson } from "@raftkv/core/api";
import { printValue } from "@raftkv/core/deno-kv";
import { type StoredObject, storedObjectOf } from "@raftkv/core/deno-kv/object/internal";
import { UNREADABLE } from "../names.ts";
import { dueAt, failedKeyOf, idOfKey, prefixOfQueue, timeMsIn } from "./paths.ts";
import type { QueueStore } from "./store.ts";

/** A waiting or failed message. */
export interface QueueMessage {
  /** Its name among the failed messages of its queue. */
  readonly id: string;
  /** Its key in the store. */
  readonly key: string;
  /** The time at which it became due or was given up, in milliseconds since 1970. */
  readonly timeMs: number | null;
  /** The number of its failed attempts. */
  readonly attempts: number;
  /** The error of its last attempt as it is stored; null unless it was given up. */
  readonly error: string | null;
  /** Its value in the notation of Deno KV, in one line that is safe to show; a long one is cut. */
  readonly value: string;
  /** Whether it can wait again: a listener could read it. */
  readonly isRetryable: boolean;
}

const VALUE_LENGTH_MAX = 300;

/** Returns the ready message that has waited longest. */
export async function oldestWaiting(
  store: QueueStore,
  database: string,
  { dateMs }: { readonly dateMs: number },
): Promise<QueueMessage | null> {
  const ranges = [{ prefix: prefixOfQueue(database, "ready") }, dueAt(database, dateMs)];
  const pages = await Promise.all(ranges.map((range) => store.listPage({ ...range, limit: 1 })));
  const messages = pages.flatMap(({ items }) => items.map(messageOf));
  return messages.sort((one, other) => (one.timeMs ?? 0) - (other.timeMs ?? 0))[0] ?? null;
}

/**
 * Returns failed messages, the newest first.
 *
 * @param options `after` is the `next` of the previous page.
 */
export async function failedPage(
  store: QueueStore,
  database: string,
  { limit, after = "" }: { readonly limit: number; readonly after?: string | undefined },
): Promise<{ readonly messages: readonly QueueMessage[]; readonly next: string | null }> {
  const prefix = prefixOfQueue(database, "failed");
  const end = failedKeyOf(database, after);
  const range = end === null ? { prefix } : { start: prefix, end };
  const { items, cursor } = await store.listPage({ ...range, limit, reverse: true });
  const messages = items.map(messageOf);
  return { messages, next: cursor === null ? null : messages.at(-1)?.id ?? null };
}

/** Returns the entry of the failed message with an id; null if there is none. */
export async function failedEntry(
  store: QueueStore,
  { database, id }: { readonly database: string; readonly id: string },
): Promise<KeyValueJson | null> {
  const key = failedKeyOf(database, id);
  if (key === null) return null;
  const { items: [entry] } = await store.listPage({ prefix: key, limit: 1 });
  return entry?.key === key ? entry : null;
}

/**
 * Returns the content of an entry that can wait again, or null. In place of a message that it could
 * not decode, a listener stores the bytes, which no handler must get as a value.
 */
export function retryableObjectOf(entry: KeyValueJson): StoredObject | null {
  const object = storedObjectOf(encodedOf(entry));
  if (!object?.property("value") || idOfKey(entry.key).startsWith("/")) return null;
  const error = `${object.primitive("error")}`.replace(/^TypeError: /, "");
  return error.startsWith(`${UNREADABLE}: `) ? null : object;
}

function messageOf(entry: KeyValueJson): QueueMessage {
  const encoded = encodedOf(entry);
  const object = storedObjectOf(encoded);
  const [attempts, error] = ["attempts", "error"].map((name) => object?.primitive(name));
  const printed = printValue(object?.property("value") ?? encoded, { lengthMax: VALUE_LENGTH_MAX });
  const value = printed ?? `${encoded.value.length} bytes of an unknown form`;
  const cut = value.slice(0, VALUE_LENGTH_MAX).toWellFormed();
  return {
    id: idOfKey(entry.key),
    key: entry.key,
    timeMs: timeMsIn(entry.key),
    attempts: typeof attempts === "number" ? attempts : 0,
    error: typeof error === "string" ? error : null,
    value: value.length > VALUE_LENGTH_MAX ? `${cut}…` : value,
    isRetryable: retryableObjectOf(entry) !== null,
  };
}

function encodedOf({ value, encoding }: KeyValueJson): Parameters<typeof storedObjectOf>[0] {
  return encoding === "base64"
    ? { encoding: "bytes", value: Uint8Array.fromBase64(value as string) }
    : { encoding: "json", value: new TextEncoder().encode(JSON.stringify(value)) };
}
