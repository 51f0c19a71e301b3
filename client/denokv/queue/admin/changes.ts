// Runs and discards failed and delayed messages. To run a failed one is to retry it.
//
// Each message is moved by its own transaction, on the condition that its key is unchanged. So if
// several operators try at once only one moves it, and a repeated request moves nothing. One
// request carries many such transactions.

import { batchesOf, type BatchLimits } from "@raftkv/client/bulk";
import type { KeyValueJson } from "@raftkv/core/api";
import {
  DELAYED_FOLDERS,
  keyInQueue,
  partsInQueueOf,
  prefixOfQueue,
  promotionOf,
  splitDelayedFolder,
} from "@raftkv/core/queues";
import { wakeOperationOf } from "./controls.ts";
import { type MessageState, readMessageEntry, retryableObjectOf } from "./messages.ts";
import type { QueueStore, TxnJson } from "./store.ts";

/**
 * Selects failed or delayed messages of a queue: either by id, or all that were in that state at a
 * revision. That leaves out messages that the operator has not seen, and those that fail again
 * during a retry.
 */
export type MessageSelection =
  & { readonly path: string; readonly state: MessageState }
  & ({ readonly ids: readonly string[] } | { readonly revision: number });

/** Counts what happened to the selected messages. */
export interface ChangeCounts {
  /** The number of messages that were run or discarded. */
  readonly changed: number;
  /**
   * The number of messages that were skipped because they were no longer there, as after their
   * expiry or another operator's change.
   */
  readonly gone: number;
  /**
   * The number of messages that could not be run, because a listener could not decode them, or
   * their key or value has another form. They stay as they are.
   */
  readonly unreadable: number;
}

/** The action for the selected messages, and the means to follow and end the work. */
export interface ChangeOptions {
  /** `run` makes a message ready. A failed one gets all its attempts again. */
  readonly action: "run" | "discard";
  /** The date of the cluster, in milliseconds since 1970. */
  readonly dateMs: number;
  /** Ends the work between two requests. It then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Called after each write with the number of changed messages so far. */
  readonly onProgress?: (messages: number) => void;
}

/**
 * The greatest number of messages per write. A request may have 128 operations: each message takes up
 * to four, and writing the signal key takes two.
 */
const MESSAGES_PER_BATCH_MAX = 31;
const BATCH_LIMITS: BatchLimits<TxnJson> = {
  itemsMax: MESSAGES_PER_BATCH_MAX,
  sizeMax: 200_000,
  sizeOf: (txn) => JSON.stringify(txn).length,
};
const MESSAGES_PER_PAGE_MAX = 10 * MESSAGES_PER_BATCH_MAX;

/** The fields that failed attempts add to a stored message. A retry removes them. */
const FIELDS_CLEARED_ON_RETRY = { attempts: undefined, losses: undefined, error: undefined };

/** Runs or discards messages. */
export async function changeMessages(
  store: QueueStore,
  selection: MessageSelection,
  { action, dateMs, signal, onProgress }: ChangeOptions,
): Promise<ChangeCounts> {
  const { path } = selection;
  const txnOf = (entry: KeyValueJson) => changeTxnOf(entry, { ...selection, action, dateMs });
  const always = action === "run" ? [{ compare: [], success: [wakeOperationOf(path)] }] : [];
  const handled = { changed: 0, gone: 0, unreadable: 0 };
  for await (const page of readSelectedPages(store, selection, dateMs)) {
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

/** Returns the transaction that runs or discards a message; null to leave the message as it is. */
function changeTxnOf(
  entry: KeyValueJson,
  { path, state, action, dateMs }: MessageSelection & ChangeOptions,
): TxnJson | null {
  const parts = partsInQueueOf(entry.key);
  const promotion = promotionOf(parts ?? [], dateMs);
  const recordKey = promotion.id && keyInQueue(path, ...promotion.id.key);
  const compare = [{ key: entry.key, target: "mod", value: entry.modRevision }];
  const success: object[] = [{ delete: { key: entry.key } }];
  if (action === "discard") {
    return { compare, success: recordKey ? [...success, { delete: { key: recordKey } }] : success };
  }
  const value = state === "failed" ? retriedValueOf(entry) : entry;
  if (parts === null || value === null) return null;
  const key = keyInQueue(path, ...promotion.key);
  success.push({
    put: { key, value: value.value, ...value.encoding && { encoding: value.encoding } },
  });
  if (recordKey) success.push({ put: { key: recordKey, value: promotion.id!.record } });
  return { compare: [...compare, { key, target: "mod", value: 0 }], success };
}

function retriedValueOf(entry: KeyValueJson): Pick<KeyValueJson, "value" | "encoding"> | null {
  const fresh = retryableObjectOf(entry)?.with(FIELDS_CLEARED_ON_RETRY);
  if (!fresh) return null;
  return fresh.encoding === "bytes"
    ? { value: fresh.value.toBase64(), encoding: "base64" }
    : { value: JSON.parse(new TextDecoder().decode(fresh.value)) };
}

/** Yields the selected entries, with null for an id that has none. */
async function* readSelectedPages(
  store: QueueStore,
  selection: MessageSelection,
  dateMs: number,
): AsyncGenerator<readonly (KeyValueJson | null)[]> {
  const { path, state } = selection;
  if ("ids" in selection) {
    const entries = new Map<string, KeyValueJson | null>();
    for (const id of selection.ids) {
      const entry = await readMessageEntry(store, { path, state, id });
      entries.set(entry?.key ?? id, entry);
    }
    return yield [...entries.values()];
  }
  const ranges = state === "failed"
    ? [{ start: prefixOfQueue(path, state), end: `${keyInQueue(path, state)}0` }]
    : DELAYED_FOLDERS.map((folder) => splitDelayedFolder(path, folder, { dateMs }).later);
  for (const range of ranges) {
    const { items: [last] } = await store.listPage({ ...range, limit: 1, reverse: true });
    // Page by key, not by cursor. A cursor needs the history of its revision, which these very
    // changes may push out.
    for (let { start } = range; last !== undefined;) {
      const page = { start, end: `${last.key}\0`, limit: MESSAGES_PER_PAGE_MAX };
      const { items, cursor } = await store.listPage(page);
      yield items.filter(({ modRevision }) => modRevision <= selection.revision);
      if (cursor === null) break;
      start = `${items.at(-1)!.key}\0`;
    }
  }
}
