// One call of `cron`: enqueues the runs of a schedule, and listens to its queue.
//
// Every copy of a program does both. They share a record of the time through which the schedule has been
// dealt with. A run is enqueued in the write that advances the record, and the record never goes back, so
// no time is enqueued twice, whatever expressions the copies have. Only a copy that starts writes its
// expression into the record: otherwise two that disagree would each skip their next time.

import { checkOptionNames, type OptionNames } from "@raftkv/client/direct";
import { CLOCK_SKEW_MS_MAX } from "@raftkv/core/api";
import { type Check, type Mutation, STATUS } from "@raftkv/core/kv-connect";
import {
  OVERDUE_AFTER_MS,
  SCHEDULE_QUEUE_PREFIX,
  type ScheduleRecord,
  scheduleRecordOf,
} from "@raftkv/core/queues";
import type { ListenerConnection } from "../connection.ts";
import type { Database } from "../database.ts";
import type { KvCronOptions, KvCronRun, KvDelivery } from "../deno_kv.ts";
import { isQuotaExceeded, isTransient } from "../queue/error_kinds.ts";
import {
  callWhenAborted,
  CONSUMER_RETRY_PAUSE_MS,
  InterruptibleSleep,
  SLEEP_MS_MAX,
} from "../queue/interruptible_sleep.ts";
import { checkName, parseEnqueueArguments } from "../queue/arguments.ts";
import { Consumer } from "../queue/consumer.ts";
import {
  type Message,
  queueEntriesIn,
  rangeOfEncodedKey,
  recordMutation,
  remove,
  unchangedCheck,
  valueOf,
} from "../queue/layout.ts";
import type { Queue } from "../queue/queue.ts";
import { invalidRequestError } from "../refusal.ts";
import { encodeValue } from "../value_codec.ts";
import { DueTimes } from "./due_times.ts";

/** The arguments of `cron`. */
interface ScheduleArguments {
  readonly name: string;
  readonly schedule: string;
  readonly handler: (run: KvCronRun) => unknown;
  readonly options: KvCronOptions;
}

/** The state of a schedule at one revision. */
interface ScheduleView {
  readonly checks: readonly Check[];
  readonly record: ScheduleRecord | null;
  /** The date of a majority, if the node knows it. */
  readonly dateMs: number | undefined;
  readonly isPaused: boolean;
  /** Whether an operator has asked for a run. */
  readonly isTriggered: boolean;
  /** Whether an earlier run waits, runs or awaits a retry. */
  readonly isBusy: boolean;
}

const OPTION_NAMES: OptionNames<KvCronOptions> = {
  timeZone: true,
  backoffSchedule: true,
  leaseMs: true,
  timeoutMs: true,
  signal: true,
  onError: true,
};

/** How long the recorded next time may be past until a copy with another expression replaces it. */
const ABANDONED_AFTER_MS = OVERDUE_AFTER_MS / 3;
/** The bounds of the pause between two looks at whether the last run has ended, while the next is due. */
const POLL_MS = { min: 100, max: 5_000, triggered: 1_000 };

/** Implements one call of `cron`. */
export class Scheduler {
  readonly #name: string;
  readonly #times: DueTimes;
  readonly #message: Message;
  readonly #connection: ListenerConnection;
  readonly #queue: Queue;
  readonly #consumer: Consumer;
  readonly #signals: readonly (AbortSignal | undefined)[];
  readonly #onError: (error: unknown) => void;
  readonly #stopped = new AbortController();
  readonly #pause: InterruptibleSleep;
  /** Whether the queue's signal key has changed since the last read began. */
  #isSignalled = false;
  /** Whether a node has responded. */
  #isConnected = false;
  /** Whether the record has had this copy's expression. */
  #isRegistered = false;
  /** The lasting problem that was reported last. */
  #reported: string | null = null;

  /** @throws {TypeError} if an argument is invalid */
  constructor(database: Database, { name, schedule, handler, options }: ScheduleArguments) {
    const log = (error: unknown) => console.error(`RaftKV: The schedule ${name}:`, error);
    const { timeZone = "UTC", backoffSchedule, signal, onError = log, ...limits } = options;
    this.#name = checkName(name);
    this.#times = new DueTimes(schedule, timeZone);
    if (typeof handler !== "function") throw invalidRequestError("cronHandler");
    checkOptionNames(options, OPTION_NAMES);
    this.#message = parseEnqueueArguments(
      null,
      backoffSchedule === undefined ? {} : { backoffSchedule },
    );
    this.#connection = database.connection.forListener();
    this.#queue = database.queue(SCHEDULE_QUEUE_PREFIX + name);
    this.#pause = new InterruptibleSleep(this.#connection.timers, this.#stopped.signal);
    this.#signals = [signal, database.closing];
    this.#onError = onError;
    this.#consumer = new Consumer({
      connection: this.#connection,
      queue: this.#queue,
      handler: (dueAt: Date, delivery: KvDelivery) => handler(runOf(dueAt, delivery)),
      options: { ...limits, concurrency: 1, signal: this.#stopped.signal, onError },
      closing: database.closing,
      onSignal: () => {
        this.#isSignalled = true;
        this.#pause.ring();
      },
    });
  }

  /** Runs until the signal or the database ends it, or until a permanent failure, with which it rejects. */
  async run(): Promise<void> {
    const stop = () => this.#stopped.abort();
    const unlisten = this.#signals.map((each) => callWhenAborted(each, stop));
    let listening: Promise<void> | undefined;
    try {
      while (!this.#stopped.signal.aborted) {
        this.#isSignalled = false;
        const pauseMs = await this.#advance().catch((error) => this.#pauseAfter(error));
        if (this.#isConnected) listening ??= this.#listen();
        if (!this.#isSignalled) await this.#pause.wait(Math.min(pauseMs, SLEEP_MS_MAX));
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
    const { checks, record, dateMs, isBusy, isPaused, isTriggered } = await this.#read();
    if (dateMs === undefined) return CONSUMER_RETRY_PAUSE_MS;
    const [queue, times] = [this.#queue, this.#times];
    if (record === null || (!this.#isRegistered && record.schedule !== times.text)) {
      const throughMs = Math.max(dateMs, record?.throughMs ?? 0);
      return await this.#write(checks, [this.#recordMutation({ schedule: times.text, throughMs })]);
    }
    this.#isRegistered = true;
    const { throughMs } = record;
    if (throughMs > dateMs + CLOCK_SKEW_MS_MAX) {
      this.#report(`${throughMs}`, this.#futureError(throughMs));
    }
    if (isPaused) return Infinity;
    const [nextMs, dueMs] = [times.nextAfter(throughMs), times.latestIn(throughMs, dateMs)];
    if (dueMs === null && !isTriggered) {
      const abandonedMs = (record.nextMs ?? 0) + ABANDONED_AFTER_MS;
      if (abandonedMs > dateMs) return Math.min(nextMs, abandonedMs) - dateMs;
      if (isBusy) return Math.min(nextMs - dateMs, POLL_MS.max);
      return await this.#write(checks, [this.#recordMutation(record)]);
    }
    if (isBusy) {
      const lateMs = dateMs - nextMs;
      if (lateMs >= OVERDUE_AFTER_MS) this.#report(`overdue ${nextMs}`, this.#overdueError(nextMs));
      return dueMs === null
        ? POLL_MS.triggered
        : Math.min(Math.max((dateMs - dueMs) / 4, POLL_MS.min), POLL_MS.max);
    }
    const run = await encodeValue({ ...this.#message, value: new Date(dueMs ?? dateMs) });
    return await this.#write(checks, [
      ...dueMs === null ? [] : [this.#recordMutation({ ...record, throughMs: dueMs })],
      queue.waiting(run, 0),
      queue.wake,
      ...isTriggered ? [remove(queue.keyOf("trigger"))] : [],
    ]);
  }

  /** Reads the state of the schedule, and returns it with the checks that it still holds. */
  async #read(): Promise<ScheduleView> {
    const queue = this.#queue;
    // The signal key changes if an operator retries a failed run meanwhile.
    const keys = (["schedule", "paused", "trigger", "signal"] as const).map((each) =>
      queue.keyOf(each)
    );
    const unfinished = (["ready", "delayed", "running"] as const).map((each) =>
      queue.rangeOf(each)
    );
    const { ranges = [], dateMs } = await this.#connection.readWithTime([
      ...keys.map(rangeOfEncodedKey),
      ...unfinished.map((range) => ({ ...range, limit: 1, keysOnly: true })),
    ]);
    this.#isConnected = true;
    const found = ranges.map((range) => queueEntriesIn(range)[0]);
    return {
      checks: keys.map((key, at) => unchangedCheck(key, found[at])),
      record: scheduleRecordOf(valueOf(found[0])),
      dateMs,
      isPaused: found[1] !== undefined,
      isTriggered: found[2] !== undefined,
      isBusy: found.slice(keys.length).some((entry) => entry !== undefined),
    };
  }

  #recordMutation({ schedule, throughMs }: ScheduleRecord): Mutation {
    const record = { schedule, throughMs, nextMs: this.#times.nextAfter(throughMs) };
    return recordMutation(this.#queue.keyOf("schedule"), record);
  }

  /** Applies mutations, unless another copy has written meanwhile. Returns how long to sleep. */
  async #write(checks: readonly Check[], mutations: readonly Mutation[]): Promise<number> {
    if (this.#stopped.signal.aborted) return 0;
    const { status } = await this.#connection.write({ checks, mutations });
    if (status !== STATUS.success) return 0;
    this.#isRegistered = true;
    if (this.#reported === "full") this.#reported = null;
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

  #overdueError(dueMs: number): Error {
    return new Error(
      `The schedule ${this.#name} is overdue since ${new Date(dueMs).toISOString()}: An earlier ` +
        "run has not ended, or awaits a retry. The option timeoutMs ends a run that hangs",
    );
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
