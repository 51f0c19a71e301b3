// Writes the result of an attempt: removes the running message, and retries, repeats or fails it.
// Consumers do that for their own messages, and reapers for those of dead consumers.

import type { Check, Mutation } from "@raftkv/core/kv-connect";
import { formatTimeKeyPart, type IdRecord, type LastRun } from "@raftkv/core/queues";
import type { ListenerConnection } from "../connection.ts";
import { encodeKey } from "../key_codec.ts";
import { encodeValue } from "../value_codec.ts";
import { isQuotaExceeded, isTransient } from "./error_kinds.ts";
import { type AttemptResult, sequelOf } from "./attempts.ts";
import {
  decodeMessageOrMarkUnreadable,
  type Message,
  queueEntriesIn,
  type QueueEntry,
  rangeOfEncodedKey,
  recordMutation,
  reencodeMessage,
  remove,
  setMutation,
  storedValueOf,
  unchangedCheck,
  valueOf,
} from "./layout.ts";
import type { ChangeOutcome, Outbox } from "./outbox.ts";
import type { Queue } from "./queue.ts";

interface ResultContext {
  readonly connection: ListenerConnection;
  readonly queue: Queue;
  readonly outbox: Outbox;
  readonly onError: (error: unknown) => void;
}

/** An attempt that has ended. */
interface EndedAttempt {
  /** The entry of its message under `running`. */
  readonly running: QueueEntry;
  readonly result: AttemptResult;
  /** Further conditions of the write. */
  readonly checks?: readonly Check[];
  /** Whether the store is too full for more than the move of the message. */
  readonly isFull?: boolean;
  /** Whether the message loses its `keysIfUndelivered`, since the store has refused them. */
  readonly dropsKeys?: boolean;
}

/** How long a message that has failed for good is kept before it expires. */
const FAILED_MESSAGE_RETENTION_MS = 7 * 86_400_000;
const ERROR_IN_FULL_STORE = "Not kept, as the store was full";
const ERROR_OF_LOST_CLAIM =
  "Lost the claim of a message: Its listener has died, hangs or is cut off";

/**
 * Writes the result of an attempt. If the store refuses that, it writes less, so that the queue drains,
 * and tells `onError`.
 */
export async function writeResult(
  context: ResultContext,
  attempt: EndedAttempt,
): Promise<ChangeOutcome> {
  try {
    return await send(context, attempt);
  } catch (error) {
    const concession = isQuotaExceeded(error) ? "isFull" : "dropsKeys";
    if (isTransient(error) || attempt[concession]) throw error;
    const outcome = await writeResult(context, { ...attempt, [concession]: true });
    if (outcome === "applied" && attempt.result.kind !== "handled") context.onError(error);
    return outcome;
  }
}

async function send(context: ResultContext, attempt: EndedAttempt): Promise<ChangeOutcome> {
  const { connection, queue, outbox } = context;
  const { running, result } = attempt;
  const checks = [unchangedCheck(running.key, running), ...attempt.checks ?? []];
  const id = queue.idOf(running)?.id;
  if (result.kind === "handled" && id === undefined && !queue.isSchedule) {
    return await outbox.send({ checks, mutations: [remove(running.key)] });
  }
  await outbox.read(async () => await connection.clock.learn());
  const mutations = await mutationsAfter(context, attempt);
  const changeOf = (following: readonly Mutation[], ...further: readonly Check[]) => ({
    checks: [...checks, ...further],
    mutations: [remove(running.key), ...following],
  });
  if (id === undefined) return await outbox.send(changeOf(mutations));
  const [recordKey, nextKey] = [queue.keyOf("ids", id), queue.keyOf("ids", id, "next")];
  // The claim has written the record, and mostly nothing else has since.
  let change = changeOf(mutations, unchangedCheck(recordKey, running));
  for (let isInDoubt = false;;) {
    const outcome = await outbox.send(change);
    if (outcome === "applied") return outcome;
    isInDoubt ||= outcome === "unknown";
    const ranges = [running.key, recordKey, nextKey].map(rangeOfEncodedKey);
    const [current, record, next] = (await outbox.read(() => connection.read(ranges)))
      .map((range) => queueEntriesIn(range)[0]);
    const recordCheck = unchangedCheck(recordKey, record);
    const hasOnlyRecordChanged = current?.versionstamp === running.versionstamp &&
      recordCheck.versionstamp !== change.checks.at(-1)!.versionstamp;
    if (!hasOnlyRecordChanged) return isInDoubt ? "unknown" : "dropped";
    const { time, run }: IdRecord = Object(valueOf(record));
    const replacement = next === undefined || time === undefined
      ? [remove(recordKey)]
      : [remove(nextKey), ...queue.waitingWithId(storedValueOf(next), { id, time }), queue.wake];
    change = changeOf(
      run === "current" ? mutations : run === "last" ? replacement : [],
      recordCheck,
    );
  }
}

/** Returns what takes the place of a running message that is neither cancelled nor replaced. */
async function mutationsAfter(
  { connection: { clock }, queue }: ResultContext,
  { running, result, isFull, dropsKeys }: EndedAttempt,
): Promise<Mutation[]> {
  const [dateMs, named] = [clock.dateMs(), queue.idOf(running)];
  const expireAtMs = isFull ? 0 : dateMs + FAILED_MESSAGE_RETENTION_MS;
  const freeing = named === undefined ? [] : [remove(queue.keyOf("ids", named.id))];
  // The handler may have changed its copy of the value.
  const decoded = decodeMessageOrMarkUnreadable(running);
  const message = dropsKeys ? withoutKeys(decoded) : decoded;
  // A listener in another runtime may be able to decode a message that this one cannot.
  if (result.kind === "excused" || (result.kind === "lost" && message.isUnreadable)) {
    const value = message === decoded
      ? storedValueOf(running)
      : await reencodeMessage(running, message);
    if (named !== undefined) return [...queue.waitingWithId(value, named), queue.wake];
    const from = result.kind === "excused" && result.from;
    return [from ? setMutation(from, value) : queue.waiting(value, 0), queue.wake];
  }
  if (message.isUnreadable) {
    return [{ ...queue.failed(storedValueOf(running)), expireAtMs }, ...freeing];
  }
  const reason = result.kind === "failed" ? result.error : ERROR_OF_LOST_CLAIM;
  const error = isFull ? ERROR_IN_FULL_STORE : reason;
  const dueMs = named && Date.parse(named.time);
  const { next, failed } = sequelOf(message, { result, error, dueMs, dateMs });
  const mutations: Mutation[] = [];
  if (queue.isSchedule && !isFull) {
    const times = { dueMs: Number(message.value), endedMs: dateMs };
    const run: LastRun = { ...times, error: result.kind === "handled" ? null : error };
    mutations.push(recordMutation(queue.keyOf("lastRun"), run));
  }
  if (failed?.keysIfUndelivered !== undefined && !isFull) {
    const value = await encodeValue(failed.value);
    mutations.push(...failed.keysIfUndelivered.map((key) => setMutation(encodeKey(key), value)));
  }
  if (next === undefined) {
    if (failed) {
      mutations.push({ ...queue.failed(await reencodeMessage(running, failed)), expireAtMs });
    }
    return [...mutations, ...freeing];
  }
  // A message that repeats is not kept as failed: a copy of each failed run could fill the store.
  const [value, time] = [
    await reencodeMessage(running, next.message),
    formatTimeKeyPart(dateMs + next.delayMs),
  ];
  const waiting = named
    ? queue.waitingWithId(value, { ...named, time })
    : [queue.waiting(value, next.delayMs)];
  return [...mutations, ...waiting, queue.wake];
}

/** Returns a message without its `keysIfUndelivered`; the same object if it has none. */
export function withoutKeys(message: Message): Message {
  const { keysIfUndelivered, ...rest } = message;
  return keysIfUndelivered === undefined ? message : rest;
}
