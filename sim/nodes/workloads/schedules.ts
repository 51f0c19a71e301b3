// The workload that tests the schedules of Deno KV (I99). Each step runs one copy of a schedule for a few
// seconds. Copies disagree about the expression, have wrong clocks, and fail or die in their runs.
//
// A violation:
// 1. Two copies read the record of the schedule, and find the same time due.
// 2. The write of each enqueues a run for that time, and succeeds.
//
// Exceptions:
// - Once the date of the store has jumped, a run may be early, and the schedule may be silent.

import type { Fetch } from "@raftkv/client";
import { ATOMIC_WRITE, ATOMIC_WRITE_OUTPUT, STATUS } from "@raftkv/core/kv-connect";
import { type DenoKv, type KvCronRun, openKv } from "@raftkv/denokv";
import { encodeKey } from "@raftkv/denokv/key";
import { deserialize } from "node:v8";
import { awaitAllAndThrowWorst, check } from "./checkers/failures.ts";
import type { User } from "./user.ts";
import type { Workload, WorkloadContext } from "./workload.ts";

const NAME = "tick";
const QUEUE = `cron:${NAME}`;
const RECORD_KEY = encodeKey(["raftkv:queue", "named", QUEUE, "schedule"]);
const EXPRESSIONS = ["* * * * * *", "* * * * * *", "*/2 * * * * *"];
const OPTIONS = { leaseMs: 2_000, backoffSchedule: [300], onError() {} };
const DAY_MS = 86_400_000;

/** The idempotency key of the write that has enqueued each due time. */
type Enqueued = Map<number, string>;

/** The workload that tests that a schedule runs once in the cluster for each due time. */
export const SCHEDULES_WORKLOAD: Workload = {
  rule: "schedule",
  users: 3,
  pauseMs: 300,
  create(context) {
    const enqueued: Enqueued = new Map();
    return {
      summary: () => `${enqueued.size} due times so far`,
      async step(user) {
        await using kv = await user.openKv("own");
        const end = user.sleep(user.draw.between(500, 5_000));
        await awaitAllAndThrowWorst([
          runCopy(user, { ...context, enqueued, end }),
          end.then(() => checkNoOverlap(kv)),
        ]);
      },
      async verify(user) {
        if (context.hasDateJumped?.() || context.mayBeFull?.()) return;
        await using kv = await user.openKv("own");
        const [stop, startMs] = [new AbortController(), user.options.connect.timers.dateMs!()];
        const cancel = user.options.connect.timers.after(30_000, () => stop.abort("late"));
        const onRun = ({ dueAt }: KvCronRun) => dueAt.getTime() > startMs && stop.abort("ran");
        await kv.cron(NAME, EXPRESSIONS[0]!, onRun, { ...OPTIONS, signal: stop.signal }).finally(
          cancel,
        );
        check.schedule(stop.signal.reason === "ran", "The schedule does not run after the faults");
      },
    };
  },
};

async function checkNoOverlap(kv: DenoKv): Promise<void> {
  const { ready, delayed, running } = await kv.queueStats({ queue: QUEUE });
  check.schedule(
    ready + delayed + running <= 1,
    `${ready + delayed + running} runs are unfinished`,
  );
}

async function runCopy(
  user: User,
  { enqueued, end, dateErrorMs = 0, hasDateJumped }: WorkloadContext & {
    enqueued: Enqueued;
    end: Promise<void>;
  },
): Promise<void> {
  const { draw } = user;
  const [death, stop] = [new AbortController(), new AbortController()];
  const problems: string[] = [];
  const trueDateMs = () => user.options.connect.timers.dateMs!();
  const onEnqueued = (dueMs: number, write: string) => {
    if (enqueued.getOrInsert(dueMs, write) !== write) problems.push(`${dueMs} is enqueued twice`);
    if (dueMs > trueDateMs() + dateErrorMs && !hasDateJumped?.()) {
      problems.push(`${dueMs} is enqueued early`);
    }
  };
  await using program = user.forkDisconnectable(
    death.signal,
    fetchNotingRuns(user.options.fetch, onEnqueued),
  );
  const { connect } = program.options;
  const aheadMs = draw.pick([0, 0, DAY_MS, -DAY_MS]);
  const timers = { ...connect.timers, dateMs: () => trueDateMs() + aheadMs };
  await using kv = await openKv({ ...connect, timers, database: "own" });
  void end.then(() => stop.abort());
  death.signal.addEventListener("abort", () => void kv.close());
  const handle = async () => {
    const fault = draw.pick(["none", "none", "none", "slow", "throw", "death"] as const);
    await user.sleep(fault === "slow" ? 2_500 : draw.between(0, 50));
    if (fault === "throw") throw new Error("The run fails");
    if (fault !== "death") return;
    user.options.hit?.("a copy of a schedule dies in a run");
    death.abort();
  };
  await kv.cron(NAME, draw.pick(EXPRESSIONS), handle, { ...OPTIONS, signal: stop.signal }).catch(
    (error) => {
      if (!death.signal.aborted) throw error;
    },
  );
  check.schedule(problems.length === 0, problems.join(", "));
}

/** Returns a `fetch` that reports each successful write that has enqueued a run. */
function fetchNotingRuns(send: Fetch, onEnqueued: (dueMs: number, write: string) => void): Fetch {
  return async (url, init) => {
    const head = await send(url, init);
    if (!url.includes("/atomic_write") || !head.ok) return head;
    const [record, run] = ATOMIC_WRITE.decode(init.body as Uint8Array).mutations ?? [];
    if (record?.key !== RECORD_KEY || run === undefined) return head;
    const output = await head.bytes();
    if (ATOMIC_WRITE_OUTPUT.decode(output).status === STATUS.success) {
      onEnqueued(
        deserialize(run.value!.data!).value.getTime(),
        new Headers(init.headers).get("idempotency-key")!,
      );
    }
    return new Response(output, head);
  };
}
