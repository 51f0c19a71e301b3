// Replaces and cancels messages by their ids, inside a program's atomic write.
//
// The key of a waiting message begins with its time. So the write reads the id's record to find that
// key, checks that the record is unchanged, and begins again if it is not.

import { backoffMs } from "@raftkv/client/kv-connect";
import {
  type AtomicWrite,
  type AtomicWriteOutput,
  type KvValue,
  type Mutation,
  STATUS,
} from "@raftkv/core/kv-connect";
import { formatTimeKeyPart, type IdRecord } from "@raftkv/core/queues";
import type { Connection } from "../connection.ts";
import { checkLimit, KV_LIMITS } from "../refusal.ts";
import { sleepUnlessAborted } from "./interruptible_sleep.ts";
import {
  queueEntriesIn,
  type QueueEntry,
  rangeOfEncodedKey,
  remove,
  setMutation,
  unchangedCheck,
  valueOf,
} from "./layout.ts";
import type { Queue } from "./queue.ts";

/** The new message of an id, or its cancellation. */
export interface IdChange {
  readonly queue: Queue;
  readonly id: string;
  /** The encoded message; undefined for a cancellation. */
  readonly value: KvValue | undefined;
  readonly dueMs: number;
}

/** A write without the changes of messages that have an id, and those changes. */
export type WriteWithIds = Required<Omit<AtomicWrite, "enqueue">> & {
  readonly ids: readonly IdChange[];
};

/** The greatest number of mutations for one id. */
const MUTATIONS_PER_ID = 3;
/** The pause stops growing after this many conflicts, so that a write that often loses is not starved. */
const BACKOFF_STEPS_MAX = 3;

/**
 * Applies a write together with the last change of each of its ids.
 *
 * @param draft The write, in which times may be wrong and values missing until `whole` resolves.
 */
export function writeWithIdChanges(
  connection: Connection,
  draft: WriteWithIds,
  whole: Promise<WriteWithIds>,
): Promise<AtomicWriteOutput> {
  const guardedKeys = [...lastChangesOf(draft).keys()];
  checkLimit({ length: draft.checks.length + guardedKeys.length }, "checks");
  checkLimit(
    { length: draft.mutations.length + MUTATIONS_PER_ID * guardedKeys.length },
    "mutations",
  );
  // A later read of the queue must wait for this write.
  const outline = draft.ids.flatMap((change) => mutationsOf(change, undefined));
  let conflicts = 0;
  return connection.write({
    checks: draft.checks,
    mutations: [...draft.mutations, ...outline],
    guardedKeys,
    async complete(read) {
      if (conflicts > 1) {
        const pauseMs = backoffMs(Math.min(conflicts, BACKOFF_STEPS_MAX), connection.random());
        await sleepUnlessAborted(connection.timers, undefined, pauseMs);
      }
      const write = await whole;
      const records = await readEach(read, guardedKeys);
      const changes = [...lastChangesOf(write).values()];
      return {
        checks: [
          ...write.checks,
          ...guardedKeys.map((key, at) => unchangedCheck(key, records[at])),
        ],
        mutations: [
          ...write.mutations,
          ...changes.flatMap((change, at) => mutationsOf(change, records[at])),
        ],
      };
    },
    mustRepeat({ status, failedChecks }) {
      conflicts++;
      return status !== STATUS.success && !failedChecks?.some((at) => at < draft.checks.length);
    },
  });
}

/** Returns the last change of each id, by the key of its record. */
function lastChangesOf({ ids }: WriteWithIds): ReadonlyMap<string, IdChange> {
  return new Map(ids.map((change) => [change.queue.keyOf("ids", change.id), change]));
}

async function readEach(
  read: Connection["read"],
  keys: readonly string[],
): Promise<readonly (QueueEntry | undefined)[]> {
  const reads = [];
  for (let at = 0; at < keys.length; at += KV_LIMITS.ranges) {
    reads.push(read(keys.slice(at, at + KV_LIMITS.ranges).map(rangeOfEncodedKey)));
  }
  return (await Promise.all(reads)).flat().map((range) => queueEntriesIn(range)[0]);
}

function mutationsOf(
  { queue, id, value, dueMs }: IdChange,
  record: QueueEntry | undefined,
): Mutation[] {
  const { time: oldTime, run }: IdRecord = Object(valueOf(record));
  const time = formatTimeKeyPart(dueMs);
  if (run !== undefined) {
    const nextKey = queue.keyOf("ids", id, "next");
    return value === undefined
      ? [remove(nextKey), queue.idRecord(id, { run: "last" })]
      : [setMutation(nextKey, value), queue.idRecord(id, { run: "last", time })];
  }
  return [
    ...oldTime === undefined ? [] : [remove(queue.keyOf("delayed+ids", oldTime, id))],
    ...value === undefined
      ? [remove(queue.keyOf("ids", id))]
      : queue.waitingWithId(value, { id, time }),
  ];
}
