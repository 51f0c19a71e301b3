import { assertEquals, assertStringIncludes } from "@std/assert";
import { pathToFileURL } from "node:url";
import { checkJobs, type Job, testJobs } from "../gate/jobs.ts";
import { hangNoticeOf } from "../gate/report.ts";
import { Runner } from "../gate/runner.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";

const TREE = new Map([["tests/a_test.ts", ""]]);
const QUICK = testJobs(TREE, { test: true, ok: false, system: false })[0]!;

/** Returns a runner whose timers the test fires, those timers, and the log. */
function runnerWithManualTimers() {
  const timers: { delayMs: number; fire: () => void; isCancelled: boolean }[] = [];
  const log: string[] = [];
  const runner = new Runner({
    requiresInstalled: false,
    print: (text) => log.push(text),
    after(delayMs, fire) {
      const timer = { delayMs, fire, isCancelled: false };
      timers.push(timer);
      return () => timer.isCancelled = true;
    },
  });
  return { runner, timers, log };
}

/**
 * Returns a test file whose second test hangs. It starts a child that inherits its pipes, and that
 * lasts until its connection to `port` is closed.
 */
function hangingTests(port: number, { hidesChild }: { hidesChild: boolean }): string {
  const child = `await (await Deno.connect({ port: ${port} })).read(new Uint8Array(1))`;
  return `
    Deno.test("passes", () => {});
    Deno.test("waits for ever", async () => {
      console.log("a line like a name ...");
      const env = Deno.env.toObject();
      for (const name in env) if (${hidesChild} && name.startsWith("RAFTKV_RUN_")) delete env[name];
      const args = ["eval", "--no-config", ${JSON.stringify(child)}];
      await new Deno.Command(Deno.execPath(), { args, env, clearEnv: true }).spawn().status;
    });`;
}

/** Lets a quick job hang, fires its timer, and returns the child's connection when the run is over. */
async function endHungJob(options: { hidesChild: boolean }) {
  using files = new TemporaryDirectory();
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const file = files.write("own_test.js", hangingTests(listener.addr.port, options));
  const { runner, timers, log } = runnerWithManualTimers();
  const env = { ...QUICK.env, TEST_FILES: pathToFileURL(file).href };
  const running = runner.run([{ ...QUICK, env }]);
  const child = await listener.accept();
  await until("a new timer after the first result", () => timers.length === 2);
  assertEquals(timers.map(({ isCancelled }) => isCancelled), [true, false]);
  timers[1]!.fire();
  await running;
  assertEquals(runner.finish(), 1);
  return { child, lastParagraphs: log.at(-1)! };
}

Deno.test("a job that hangs is killed with its children, and the end of the log names the test", async () => {
  const { child, lastParagraphs } = await endHungJob({ hidesChild: false });
  using _ = child;
  assertStringIncludes(
    lastParagraphs,
    "Killed after 3 minutes without a result. The test that hung: waits for ever\n",
  );
  // Without `/proc` or `taskkill`, the runner cannot find the child.
  if (Deno.build.os === "darwin") return;
  assertEquals(await child.read(new Uint8Array(1)).catch(() => null), null);
});

Deno.test("a job that hangs ends even if a child that cannot be found keeps its pipes open", async () => {
  const { child, lastParagraphs } = await endHungJob({ hidesChild: true });
  child.close();
  assertStringIncludes(lastParagraphs, "0 passed, 1 failed");
});

Deno.test("checks and system tests get more time than quick and heavy tests", async () => {
  const minutesOf = async (job: Job) => {
    const { runner, timers } = runnerWithManualTimers();
    await runner.run([{ ...job, args: ["--version"] }]);
    return timers.map(({ delayMs }) => delayMs / 60_000);
  };
  const ok = { test: false, ok: true, system: false };
  const jobs = [testJobs(TREE, ok), testJobs(TREE, { ...ok, system: true }), checkJobs(ok)];
  assertEquals(await Promise.all(jobs.map(([job]) => minutesOf(job!))), [[3], [15], [15]]);
});

Deno.test("hangNoticeOf names the test through its steps, its output and Deno's notices", () => {
  const placeIn = (...lines: string[]) =>
    hangNoticeOf(["first ... ok (1ms)", ...lines].join("\n"), 3).split("result. ")[1]!;
  const slow = "second ...'second' has been running for over (1m0s)";
  const output = ["------- output -------", "inner ... ok (1ms)", "inner ..."];
  for (
    const lines of [
      ["second ..."],
      [slow, "'second' has been running for over (2m0s)"],
      ["second ...", "  a step ... ok (1ms)", "  another ..."],
      ["second ...", ...output],
      ["x ...", ...output, "----- output end -----", "x ... ok (1ms)", "second ..."],
    ]
  ) assertEquals(placeIn(...lines), "The test that hung: second");
  for (const lines of [[], [slow, " ok (1m1s)"], ["", "ok | 1 passed | 0 failed (1ms)"]]) {
    assertStringIncludes(placeIn(...lines), "No test was running");
  }
});
