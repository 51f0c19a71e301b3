// One call of `cron`: enqueues the runs of a schedule, and listens to its queue.
//
// Every copy of a program does both. They share a record of the time through which the schedule has been
// dealt with. A run is enqueued in the write that advances the record, and the record never goes back, so
// no time is enqueued twice, whatever expressions the copies have. Only a copy that starts writes its
// expression into the record: otherwise two that disagree would each skip their next time.
//
// All dates are those of the node's majority, also in the keys of retries.

import { checkOptionNames, type OptionNames } from "@raftkv/client/direct";
import { CLOCK_SKEW_MS_MAX } from "@raftkv/core/api";
import { type Check, type Mutation, STATUS } from "@raftkv/core/kv-connect";
import type { ListenerConnection } from "../connection.ts";
import type { Database } from "../database.ts";
import type { KvCronOptions, KvCronRun, KvDelivery, KvListenOptions } from "../deno_kv.ts";
import { encodeKey } from "../key_codec.ts";
import {
  callWhenAborted,
  CONSUMER_RETRY_PAUSE_MS,
  InterruptibleSleep,
  isQuotaExceeded,
  isTransient,
} from "../queue/alarm.ts";
import { checkName, parseEnqueueArguments } from "../queue/arguments.ts";
import { Consumer } from "../queue/consumer.ts";
import { type Message, queueEntriesIn, type QueueEntry, setMutation } from "../queue/layout.ts";
import { SCHEDULE_QUEUE_PREFIX } from "../queue/names.ts";
import type { Queue } from "../queue/queue.ts";
import { invalidRequestError } from "../refusal.ts";
import { decodeValue, encodeValue } from "../value_codec.ts";
import { DueTimes } from "./due_times.ts";

/** The arguments of `cron`. */
interface ScheduleArguments {
  readonly name: string;
  readonly schedule: string;
  readonly handler: (run: KvCronRun) => unknown;
  readonly options: KvCronOptions;
}

/** The stored record of a schedule. */
interface ScheduleRecord {
  /** The expression and time zone of the copy that has started last. */
  readonly schedule: string;
  /** No time up to this one is enqueued any more. */
  readonly throughMs: number;
}

const OPTION_NAMES: OptionNames<KvCronOptions> = {
  timeZone: true,
  backoffSchedule: true,
  leaseMs: true,
  signal: true,
  onError: true,
};

/** The longest sleep, after which a copy asks for the date again. */
const SLEEP_MS_MAX = 60_000;
/** The bounds of the pause between two looks at whether the last run has ended, while the next is due. */
const POLL_MS = { min: 100, max: 5_000 };

/** Implements one call of `cron`. */
export class Scheduler {
  readonly #name: string;
  readonly #times: DueTimes;
  readonly #message: Message;
  readonly #connection: ListenerConnection;
  readonly #queue: Queue;
  readonly #recordKey: string;
  readonly #consumer: Consumer;
  readonly #signals: readonly (AbortSignal | undefined)[];
  readonly #onError: (error: unknown) => void;
  readonly #stopped = new AbortController();
  /** The majority's date less the monotonic clock; NaN until a node has reported it. */
  #offsetMs = NaN;
  /** Whether the record has had this copy's expression. */
  #isRegistered = false;
  /** The lasting problem that was reported last. */
  #reported: string | null = null;

  /** @throws {TypeError} if an argument is invalid */
  constructor(database: Database, { name, schedule, handler, options }: ScheduleArguments) {
    const log = (error: unknown) => console.error(`RaftKV: The schedule ${name}:`, error);
    const { timeZone = "UTC", backoffSchedule, leaseMs, signal, onError = log } = options;
    this.#name = checkName(name);
    this.#times = new DueTimes(schedule, timeZone);
    if (typeof handler !== "function") throw invalidRequestError("cronHandler");
    checkOptionNames(options, OPTION_NAMES);
    this.#message = parseEnqueueArguments(
      null,
      backoffSchedule === undefined ? {} : { backoffSchedule },
    );
    const dateMs = () => Math.floor(this.#offsetMs + database.connection.timers.nowMs());
    this.#connection = { ...database.connection.forListener(), dateMs };
    this.#queue = database.queueWithDate(SCHEDULE_QUEUE_PREFIX + name, dateMs);
    this.#recordKey = encodeKey([...this.#queue.root, "schedule"]);
    this.#signals = [signal, database.closing];
    this.#onError = onError;
    const listening: KvListenOptions = { concurrency: 1, signal: this.#stopped.signal, onError };
    this.#consumer = new Consumer({
      connection: this.#connection,
      queue: this.#queue,
      handler: (dueAt: Date, delivery: KvDelivery) => handler(runOf(dueAt, delivery)),
      options: leaseMs === undefined ? listening : { ...listening, leaseMs },
      closing: database.closing,
    });
  }

  /** Runs until the signal or the database ends it, or until a permanent failure, with which it rejects. */
  async run(): Promise<void> {
    const stop = () => this.#stopped.abort();
    const unlisten = this.#signals.map((each) => callWhenAborted(each, stop));
    const pause = new InterruptibleSleep(this.#connection.timers, this.#stopped.signal);
    let listening: Promise<void> | undefined;
    try {
      while (!this.#stopped.signal.aborted) {
        const pauseMs = await this.#advance().catch((error) => this.#pauseAfter(error));
        if (!Number.isNaN(this.#offsetMs)) listening ??= this.#listen();
        await pause.wait(Math.min(pauseMs, SLEEP_MS_MAX));
      }
    } finally {
      stop();
      for (const each of unlisten) each();
      await listening;
    }
  }

  #listen(): Promise<void> {
    const listening = this.#consumer.run();
    listening.catch(() => this.#stopped.abort());
    return listening;
  }

  /** Enqueues a run if one is due and no other is under way. Returns how long to sleep. */
  async #advance(): Promise<number> {
    const [connection, queue] = [this.#connection, this.#queue];
    const keys = [this.#recordKey, queue.signalKey];
    const { ranges = [], dateMs } = await connection.readWithTime([
      ...keys.map((key) => ({ start: key, end: `${key}\0`, limit: 1 })),
      ...(["ready", "delayed", "running"] as const).map((folder) => ({
        ...queue.rangeOf(folder),
        limit: 1,
        keysOnly: true,
      })),
    ]);
    if (dateMs === undefined) return CONSUMER_RETRY_PAUSE_MS;
    this.#offsetMs = dateMs - connection.timers.nowMs();
    const found = ranges.map((range) => queueEntriesIn(range)[0]);
    // The signal key changes if an operator retries a failed run meanwhile.
    const checks = keys.map((key, at) => ({ key, versionstamp: found[at]?.versionstamp ?? "" }));
    const record = recordOf(found[0]);
    const { text } = this.#times;
    if (record === null || (!this.#isRegistered && record.schedule !== text)) {
      const throughMs = Math.max(dateMs, record?.throughMs ?? 0);
      return await this.#write(checks, { schedule: text, throughMs });
    }
    this.#isRegistered = true;
    const { throughMs } = record;
    if (throughMs > dateMs + CLOCK_SKEW_MS_MAX) {
      this.#report(`${throughMs}`, this.#futureError(throughMs));
    }
    const dueMs = this.#times.latestIn(throughMs, dateMs);
    if (dueMs === null) {
      return this.#times.nextAfter(Math.max(throughMs, dateMs)) - connection.dateMs();
    }
    if (found.slice(keys.length).some((entry) => entry !== undefined)) {
      return Math.min(Math.max((dateMs - dueMs) / 4, POLL_MS.min), POLL_MS.max);
    }
    const run = queue.waiting(await encodeValue({ ...this.#message, value: new Date(dueMs) }), 0);
    return await this.#write(checks, { ...record, throughMs: dueMs }, [run, queue.wake]);
  }

  /** Replaces the record, unless another copy has done so. Returns how long to sleep. */
  async #write(
    checks: readonly Check[],
    record: ScheduleRecord,
    others: readonly Mutation[] = [],
  ): Promise<number> {
    if (this.#stopped.signal.aborted) return 0;
    const mutations = [setMutation(this.#recordKey, await encodeValue(record)), ...others];
    const { status } = await this.#connection.write({ checks, mutations });
    if (status === STATUS.success) [this.#isRegistered, this.#reported] = [true, null];
    return 0;
  }

  #pauseAfter(error: unknown): number {
    if (this.#stopped.signal.aborted) return 0;
    if (!isTransient(error) && !isQuotaExceeded(error)) throw error;
    // As for a listener, an outage is news only at the start.
    if (isQuotaExceeded(error)) this.#report("full", error);
    else if (!this.#isRegistered) this.#report("down", error);
    return CONSUMER_RETRY_PAUSE_MS;
  }

  #report(problem: string, error: unknown): void {
    if (this.#reported !== problem) this.#onError(error);
    this.#reported = problem;
  }

  #futureError(throughMs: number): RangeError {
    const until = new Date(throughMs).toISOString();
    const key = JSON.stringify([...this.#queue.root, "schedule"]);
    return new RangeError(
      `The schedule ${this.#name} is recorded as done until ${until}, which is in the future: Correct ` +
        `the clocks of the nodes. If they are right, delete the key ${key} to restart it within a minute`,
    );
  }
}

/** Returns null for a record that is missing or malformed, so that the schedule begins anew. */
function recordOf(entry: QueueEntry | undefined): ScheduleRecord | null {
  const record = entry && decodeValue(entry.value, entry.encoding) as ScheduleRecord | null;
  return record && !Number.isNaN(new Date(record.throughMs).getTime()) &&
      typeof record.throughMs === "number"
    ? record
    : null;
}

/** A delivery notes whether its handler has read the signal, so that stays a getter. */
function runOf(dueAt: Date, delivery: KvDelivery): KvCronRun {
  return {
    dueAt,
    attempt: delivery.attempt,
    get signal() {
      return delivery.signal;
    },
  };
}
