// Each checker of the endurance test accepts what a correct store may do, and fails the rest.

import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { KvError, type KvErrorCode, type Outcome } from "@raftkv/client";
import { awaitAllAndThrowWorst } from "../../sim/nodes/workloads/checkers/failures.ts";
import { ElectionChecker } from "./checkers/election_checker.ts";
import { isAlarming } from "./checkers/log_checker.ts";
import { MemoryChecker } from "./checkers/memory_checker.ts";
import { drive } from "./drive.ts";

function answering<T>(answer: T): () => Promise<T> {
  return () => Promise.resolve(answer);
}

function failing(outcome: Outcome, code: KvErrorCode = "timeout"): () => Promise<never> {
  return () => Promise.reject(new KvError(code, { code, outcome, retryable: true }));
}

Deno.test("ElectionChecker throws on an election that no injected fault explains", async () => {
  const checker = new ElectionChecker();
  await checker.excuse(answering(1));
  await checker.excuse(() => Promise.resolve(checker.onLeader(3)).then(answering(3)));
  checker.onLeader(3);
  assertThrows(() => checker.onLeader(4), Error, "without an injected fault");
});

Deno.test("MemoryChecker throws if resident memory exceeds its bound or was never measured", () => {
  const checker = new MemoryChecker();
  assertThrows(() => checker.check(), Error, "No node");
  checker.onStore(8 * 2 ** 20);
  checker.onResident(330 * 2 ** 20);
  checker.check();
  checker.onResident(330 * 2 ** 20 + 1);
  checker.onResident(1);
  assertThrows(() => checker.check(), Error, "above its bound");
});

Deno.test("isAlarming flags error events and non-JSON log lines, but not warnings", () => {
  const lines = ["peer_down", "internal_error", "damaged"].map((event) => `{"event":"${event}"}`);
  assertEquals([...lines, "Uncaught"].map(isAlarming), [false, true, true, true]);
});

Deno.test("the load driver tolerates timeouts but rejects on an internal error or when it makes no progress", async () => {
  const run = (step: () => Promise<void>, waitMsMax: number) =>
    drive(step, { ending: AbortSignal.abort(), waitMsMax, pauseMs: () => 0, onStep() {} });
  const steps = [failing("unknown")];
  await run(async () => await steps.pop()?.(), 60_000);
  const burst = () =>
    awaitAllAndThrowWorst([failing("unknown")(), failing("unknown", "internal")()]);
  await assertRejects(() => run(burst, 60_000), KvError, "internal");
  await assertRejects(() => run(failing("unknown"), 1), Error, "No progress");
  await assertRejects(() => run(() => new Promise(() => {}), 1), Error, "No progress");
});
