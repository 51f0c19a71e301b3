// The workload that tests messages with ids, pauses and timeouts (I108). Each step has a queue of its own.
// One program enqueues, replaces and cancels repeating messages there, and pauses it. Two others listen,
// and their handlers throw, hang or die. All three may have wrong clocks.
//
// The order of two writes is that of their versionstamps, which a wrapper of `fetch` reads.
//
// A violation:
// 1. A program cancels a message while a listener runs it.
// 2. The listener writes the next repetition, and claims it.
//
// Exceptions:
// - Nothing is known of an id after a write to it has failed.
// - Once the date of the store has jumped, a message may be early.

import { assertEquals } from "@std/assert";
import type { Fetch } from "@raftkv/client";
import { toHex } from "@raftkv/core/bytes";
import { ATOMIC_WRITE, ATOMIC_WRITE_OUTPUT, STATUS } from "@raftkv/core/kv-connect";
import { type DenoKv, type KvDelivery, openKv } from "@raftkv/denokv";
import { decodeKey } from "@raftkv/denokv/key";
import { awaitAllAndThrowWorst, check } from "./checkers/failures.ts";
import type { User } from "./user.ts";
import type { Workload, WorkloadContext } from "./workload.ts";

const IDS = ["a", "b", "c/d"];
const LISTENING = { leaseMs: 2_000, timeoutMs: 700, onError() {} };
const DAY_MS = 86_400_000;
/** How much earlier than its delay a message may run, by the drift and the differences of right clocks. */
const EARLY_MS_MAX = 700;

/** The value of a message. Its name is unique in its queue. */
interface Job {
  readonly name: string;
  readonly notBeforeMs: number;
}

/** What the programs of one step have seen of its queue. */
class QueueHistory {
  readonly queue: string;
  /** The job of each id whose last write has enqueued one, and has succeeded. */
  readonly live = new Map<string, string>();
  /** The versionstamp of the write that has replaced or cancelled each job. */
  readonly endedAt = new Map<string, string>();
  /** The versionstamp of the last claim of each job. */
  readonly claimedAt = new Map<string, string>();
  /** The versionstamp of a pause that no program has tried to end. */
  pausedAt: string | undefined;
  readonly problems: string[] = [];
  #lastPause = "";

  constructor(queue: string) {
    this.queue = queue;
  }

  /** Notes the response to a pause. A second response to it may arrive after its end. */
  onPause(versionstamp: string): void {
    if (versionstamp > this.#lastPause) this.pausedAt = this.#lastPause = versionstamp;
  }

  check(): void {
    for (const [name, claimed] of this.claimedAt) {
      if (claimed > (this.endedAt.get(name) ?? claimed)) {
        this.problems.push(`${name} outlives its end`);
      }
    }
    check.jobs(this.problems.length === 0, `In ${this.queue}: ${this.problems.join(", ")}`);
  }
}

/** The workload that tests that repeating messages go on until they are cancelled, and no longer. */
export const REPEATING_JOBS_WORKLOAD: Workload = {
  rule: "jobs",
  users: 2,
  pauseMs: 2_000,
  create(context) {
    const histories: QueueHistory[] = [];
    return {
      summary: () => `${histories.length} queues so far`,
      async step(user) {
        const history = new QueueHistory(`repeating-${user.draw.word()}-${histories.length}`);
        histories.push(history);
        const end = produce(user, history);
        await awaitAllAndThrowWorst([
          end,
          ...[0, 1].map(() => listen(user, { ...context, history, end, isFaulty: true })),
        ]);
        history.check();
      },
      async verify(user) {
        await using kv = await user.openKv("own");
        for (; histories.length > 0; histories.pop()) await finish(user, kv, histories.at(-1)!);
      },
    };
  },
};

async function produce(user: User, history: QueueHistory): Promise<void> {
  const { draw } = user;
  const { queue, live, endedAt } = history;
  await using program = await openProgram(user, { history, death: new AbortController().signal });
  const { kv } = program;
  for (let count = 0; count < 8; count++) {
    const action = draw.pick(["enqueue", "enqueue", "enqueue", "cancel", "pause"] as const);
    if (action === "pause") {
      await kv.pauseQueue({ queue });
      await user.sleep(draw.between(0, 600));
      history.pausedAt = undefined;
      await kv.resumeQueue({ queue });
      continue;
    }
    const [messageId, delay] = [draw.pick(IDS), draw.pick([0, 0, 1_500])];
    const job: Job = { name: `job-${count}.`, notBeforeMs: user.nowMs() + delay - EARLY_MS_MAX };
    const earlier = live.get(messageId);
    live.delete(messageId);
    const options = { queue, messageId, delay, repeatMs: 200, backoffSchedule: [100] };
    const { versionstamp } = action === "cancel"
      ? await kv.cancelMessage(messageId, { queue })
      : await kv.enqueue(job, options);
    if (earlier !== undefined) endedAt.set(earlier, versionstamp);
    if (action === "enqueue") live.set(messageId, job.name);
    await user.sleep(draw.between(0, 500));
  }
}

interface ListenOptions extends Pick<WorkloadContext, "hasDateJumped"> {
  readonly history: QueueHistory;
  /** Settles when the listener should stop. */
  readonly end: Promise<void>;
  readonly isFaulty: boolean;
  readonly onRun?: (name: string) => void;
}

async function listen(user: User, options: ListenOptions): Promise<void> {
  const { history, end, isFaulty, hasDateJumped, onRun } = options;
  const [death, stop] = [new AbortController(), new AbortController()];
  await using program = await openProgram(user, { history, death: death.signal });
  const handle = async ({ name, notBeforeMs }: Job, { signal }: KvDelivery) => {
    onRun?.(name);
    if (!isFaulty || death.signal.aborted) return;
    if (user.nowMs() < notBeforeMs && !hasDateJumped?.()) history.problems.push(`${name} is early`);
    const fault = user.draw.pick([...Array(9).fill("none"), "throw", "throw", "hang", "death"]);
    await user.sleep(user.draw.between(0, 300));
    if (fault === "throw") throw new Error("The job fails");
    if (fault === "death") death.abort();
    if (fault !== "hang") return;
    signal.addEventListener("abort", () => user.options.hit?.("a handler's signal ends its hang"));
    await new Promise(() => {});
  };
  void Promise.allSettled([end]).then(() => stop.abort());
  death.signal.addEventListener("abort", () => void program.kv.close());
  await program.kv.listenQueue(handle, { ...LISTENING, queue: history.queue, signal: stop.signal })
    .catch((error) => {
      if (!death.signal.aborted) throw error;
    });
}

/** Checks that each live job of a queue still runs, and that cancelling all ids leaves nothing. */
async function finish(user: User, kv: DenoKv, history: QueueHistory): Promise<void> {
  const { queue, live } = history;
  const silent = new Set(live.values());
  const leftOver = async () => {
    const keys = await Array.fromAsync(kv.keys({ prefix: ["raftkv:queue", "named", queue] }));
    return keys.map(({ key }) => key.slice(3).join("/")).filter((key) => key !== "signal");
  };
  const within = async (isDone: () => Promise<boolean>) => {
    for (let looks = 0; looks < 100 && !await isDone(); looks++) await user.sleep(300);
  };
  const steer = async () => {
    history.pausedAt = undefined;
    await kv.resumeQueue({ queue });
    // A message that listeners have lost may wait for an hour.
    await within(async () => (await kv.runDelayed({ all: true, queue }), silent.size === 0));
    check.jobs(silent.size === 0, `In ${queue}, these have stopped: ${[...silent]}`);
    live.clear();
    for (const id of IDS) await kv.cancelMessage(id, { queue });
    await within(async () => (await leftOver()).length === 0);
    assertEquals(await leftOver(), [], `The keys of ${queue}`);
  };
  const end = steer();
  const onRun = (name: string) => silent.delete(name);
  await awaitAllAndThrowWorst([end, listen(user, { history, end, isFaulty: false, onRun })]);
  history.check();
}

/** Opens the database in a new program, whose date may be a day wrong. */
async function openProgram(
  user: User,
  { history, death }: { readonly history: QueueHistory; readonly death: AbortSignal },
): Promise<AsyncDisposable & { readonly kv: DenoKv }> {
  const program = user.forkDisconnectable(death, fetchNotingWrites(user.options.fetch, history));
  const { connect, connect: { timers } } = program.options;
  const aheadMs = user.draw.pick([0, DAY_MS, -DAY_MS]);
  const dateMs = () => timers.dateMs!() + aheadMs;
  const kv = program.resources.use(
    await openKv({ ...connect, timers: { ...timers, dateMs }, database: "own" }),
  );
  return { kv, [Symbol.asyncDispose]: () => program[Symbol.asyncDispose]() };
}

/** Returns a `fetch` that notes the successful pauses and claims. */
function fetchNotingWrites(send: Fetch, history: QueueHistory): Fetch {
  return async (url, init) => {
    const head = await send(url, init);
    if (!url.includes("/atomic_write") || !head.ok) return head;
    const body = await head.bytes();
    const output = ATOMIC_WRITE_OUTPUT.decode(body);
    const { mutations = [] } = ATOMIC_WRITE.decode(init.body as Uint8Array);
    const versionstamp = toHex(output.versionstamp ?? "");
    for (const { key = "", value } of output.status === STATUS.success ? mutations : []) {
      const folder = value && decodeKey(key)[3];
      if (folder === "paused") history.onPause(versionstamp);
      if (folder !== "running+ids") continue;
      const name = /job-\d+\./.exec(new TextDecoder().decode(value!.data))![0];
      if (versionstamp > (history.claimedAt.get(name) ?? "")) {
        history.claimedAt.set(name, versionstamp);
      }
      if (versionstamp > (history.pausedAt ?? versionstamp)) {
        history.problems.push(`${name} ignores a pause`);
      }
    }
    return new Response(body, head);
  };
}
