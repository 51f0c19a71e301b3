// Retries and discards failed messages.
//
// Each message is moved by its own transaction, on the condition that its key is unchanged. So if
// several operators try at once only one moves it, and a repeated request moves nothing. One
// request carries many such transactions.

import { batchesOf, type BatchLimits } from "@raftkv/client/bulk";
import type { KeyValueJson } from "@raftkv/core/api";
import { readFailedMessageEntry, retryableObjectOf } from "./messages.ts";
import { idOfKey, prefixOfQueue, readyKeyOf, signalKeyOf } from "./paths.ts";
import type { QueueStore, TxnJson } from "./store.ts";

/**
 * Selects failed messages of a queue: either by id, or all that had failed by a revision.
 * Selecting by revision leaves out messages that the operator has not seen, and those that fail
 * again during a retry.
 */
export type FailedMessageSelection =
  & { readonly path: string }
  & ({ readonly ids: readonly string[] } | { readonly revision: number });

/** Counts what happened to the failed messages that were selected for a retry or a discard. */
export interface FailedMessageCounts {
  /** The number of messages that were retried or discarded. */
  readonly changed: number;
  /**
   * The number of messages that were skipped because they were no longer there, as after their
   * expiry or another operator's change.
   */
  readonly gone: number;
  /**
   * The number of messages that could not be retried, because a listener could not decode them, or
   * their key or value has another form. They stay failed.
   */
  readonly unreadable: number;
}

/** The abort signal and progress callback for retrying or discarding many messages. */
export interface RetryOrDiscardOptions {
  /** Ends the work between two requests. It then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Called after each write with the number of changed messages so far. */
  readonly onProgress?: (messages: number) => void;
}

/**
 * The greatest number of messages per write. A request may have 128 operations: each retry takes
 * three, and writing the signal key takes two.
 */
const MESSAGES_PER_BATCH_MAX = 42;
const BATCH_LIMITS: BatchLimits<TxnJson> = {
  itemsMax: MESSAGES_PER_BATCH_MAX,
  sizeMax: 200_000,
  sizeOf: (txn) => JSON.stringify(txn).length,
};
const MESSAGES_PER_PAGE_MAX = 10 * MESSAGES_PER_BATCH_MAX;

/** The fields that failed attempts add to a stored message. A retry removes them. */
const FIELDS_CLEARED_ON_RETRY = ["attempts", "losses", "error"];

/**
 * Moves failed messages back to the end of their queue, and resets their count of attempts.
 *
 * @param options `dateMs` is the time at which they become ready.
 */
export function retryFailed(
  store: QueueStore,
  selection: FailedMessageSelection,
  { dateMs, ...options }: RetryOrDiscardOptions & { readonly dateMs: number },
): Promise<FailedMessageCounts> {
  const { path } = selection;
  const signal = { put: { key: signalKeyOf(path), value: "", encoding: "base64" } };
  return updateFailedMessages(store, selection, {
    ...options,
    txnOf: (entry) => retryTxnOf(entry, readyKeyOf(path, { id: idOfKey(entry.key), dateMs })),
    always: [{ compare: [], success: [signal] }],
  });
}

/** Deletes failed messages. */
export function discardFailed(
  store: QueueStore,
  selection: FailedMessageSelection,
  options: RetryOrDiscardOptions = {},
): Promise<FailedMessageCounts> {
  return updateFailedMessages(store, selection, { ...options, txnOf: discardTxnOf, always: [] });
}

function discardTxnOf({ key, modRevision }: KeyValueJson): TxnJson {
  return { compare: [{ key, target: "mod", value: modRevision }], success: [{ delete: { key } }] };
}

function retryTxnOf(entry: KeyValueJson, key: string | null): TxnJson | null {
  const fresh = retryableObjectOf(entry)?.without(FIELDS_CLEARED_ON_RETRY);
  if (fresh === undefined || key === null) return null;
  const value = fresh.encoding === "bytes"
    ? { value: fresh.value.toBase64(), encoding: "base64" }
    : { value: JSON.parse(new TextDecoder().decode(fresh.value)) };
  const { compare, success } = discardTxnOf(entry);
  return {
    compare: [...compare, { key, target: "mod", value: 0 }],
    success: [...success, { put: { key, ...value } }],
  };
}

interface FailedMessageUpdate extends RetryOrDiscardOptions {
  /** Returns the transaction that retries or discards a message; null to leave the message as it is. */
  readonly txnOf: (entry: KeyValueJson) => TxnJson | null;
  /** Transactions that are added to every request, such as the write that wakes the listeners. */
  readonly always: readonly TxnJson[];
}

async function updateFailedMessages(
  store: QueueStore,
  selection: FailedMessageSelection,
  { txnOf, always, signal, onProgress }: FailedMessageUpdate,
): Promise<FailedMessageCounts> {
  const handled = { changed: 0, gone: 0, unreadable: 0 };
  for await (const page of readSelectedPages(store, selection)) {
    const entries = page.filter((entry) => entry !== null);
    const txns = entries.flatMap((entry) => txnOf(entry) ?? []);
    handled.gone += page.length - entries.length;
    handled.unreadable += entries.length - txns.length;
    for (const batch of batchesOf(txns, BATCH_LIMITS)) {
      signal?.throwIfAborted();
      const held = await store.commitEach([...batch, ...always]);
      const changed = held.slice(0, batch.length).filter(Boolean).length;
      handled.changed += changed;
      handled.gone += batch.length - changed;
      onProgress?.(handled.changed);
    }
  }
  return handled;
}

/** Yields the selected entries, with null for an id that has none. */
async function* readSelectedPages(
  store: QueueStore,
  selection: FailedMessageSelection,
): AsyncGenerator<readonly (KeyValueJson | null)[]> {
  const { path } = selection;
  if ("ids" in selection) {
    const entries = new Map<string, KeyValueJson | null>();
    for (const id of selection.ids) {
      const entry = await readFailedMessageEntry(store, { path, id });
      entries.set(entry?.key ?? id, entry);
    }
    return yield [...entries.values()];
  }
  const prefix = prefixOfQueue(path, "failed");
  const { items: [last] } = await store.listPage({ prefix, limit: 1, reverse: true });
  if (last === undefined) return;
  // Page by key, not by cursor. A cursor needs the history of its revision, which these very
  // changes may push out.
  for (let start = prefix;;) {
    const range = { start, end: `${last.key}\0` };
    const { items, cursor } = await store.listPage({ ...range, limit: MESSAGES_PER_PAGE_MAX });
    yield items.filter(({ modRevision }) => modRevision <= selection.revision);
    if (cursor === null) return;
    start = `${items.at(-1)!.key}\0`;
  }
}
