// The driver of long work: what it runs at once, where it pauses, and which reads wait for a place.

import { assertEquals, assertRejects } from "@std/assert";
import {
  LARGE_READ_WORK_UNITS_MIN,
  runSteps,
  type Steps,
  WORK_UNITS_PER_STEP,
} from "../../server/steps.ts";

/** Returns a scheduler whose budget is always spent, and steps. Both write to one trace. */
function traced(works: readonly number[]) {
  const trace: string[] = [];
  const pause = () => Promise.resolve(void trace.push("pause"));
  const scheduler = { isSpent: true, pause };
  function* run(): Steps<string> {
    for (const work of works) {
      trace.push("step");
      yield work;
    }
    return "result";
  }
  return { trace, scheduler, steps: run() };
}

Deno.test("runSteps runs short work without pausing or accessing the call's abort signal", async () => {
  const { trace, scheduler, steps } = traced([1, WORK_UNITS_PER_STEP - 2]);
  const call = {
    get signal(): AbortSignal {
      throw new Error("The driver asked for the signal");
    },
  };
  assertEquals(await runSteps(steps, { scheduler, call }), "result");
  assertEquals(trace, ["step", "step"]);
});

Deno.test("runSteps calls onPause and then pauses once the accumulated work reaches WORK_UNITS_PER_STEP", async () => {
  const { trace, scheduler, steps } = traced([WORK_UNITS_PER_STEP - 1, 1, 1]);
  await runSteps(steps, { scheduler, onPause: () => trace.push("view") });
  assertEquals(trace, ["step", "step", "view", "pause", "step"]);
});

Deno.test("runSteps with hasBegun pauses before its first step", async () => {
  const { trace, scheduler, steps } = traced([1]);
  await runSteps(steps, { scheduler, hasBegun: true });
  assertEquals(trace, ["pause", "step"]);
});

Deno.test("runSteps acquires one large-read slot for large work and releases it when the call is aborted", async () => {
  const { trace, scheduler, steps } = traced([
    LARGE_READ_WORK_UNITS_MIN - WORK_UNITS_PER_STEP,
    WORK_UNITS_PER_STEP,
    LARGE_READ_WORK_UNITS_MIN,
    1,
  ]);
  const call = new AbortController();
  const largeReads = {
    acquire: () => Promise.resolve(void trace.push("acquire")),
    release: () => trace.push("release"),
  };
  const onPause = () => trace.length > 5 && call.abort(new Error("canceled"));
  await assertRejects(
    () => runSteps(steps, { scheduler, call, largeReads, onPause }),
    Error,
    "canceled",
  );
  assertEquals(trace, ["step", "pause", "step", "acquire", "pause", "step", "pause", "release"]);
});
