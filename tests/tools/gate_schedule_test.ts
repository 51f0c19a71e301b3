import { assertEquals, assertGreater } from "@std/assert";
import { Runner } from "../gate/runner.ts";
import { runScheduled } from "../gate/schedule.ts";
import { type JobTime, readTimes, writeTimes } from "../gate/times.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { LINUX, needs } from "../support/needs.ts";

const busy = (wall: number): JobTime => ({ wall, cpu: wall });
const waiting = (wall: number): JobTime => ({ wall, cpu: wall / 10 });

/** Runs the jobs a to f, and returns their order and the most that ran at once. */
async function schedule(slots: number, times: readonly JobTime[]) {
  const jobs = [..."abcdef"].map((name) => ({ name, args: [] }));
  const seen = { order: "", most: 0 };
  let running = 0;
  await runScheduled(jobs, {
    slots,
    times: new Map(times.map((time, index) => [jobs[index]!.name, time])),
    async run({ name }) {
      seen.order += name;
      seen.most = Math.max(seen.most, ++running);
      await Promise.resolve();
      running--;
    },
  });
  assertEquals(running, 0);
  return seen;
}

Deno.test("runScheduled starts jobs with no recorded duration first, then the rest from longest to shortest", async () => {
  assertEquals(await schedule(2, [1, 30, 4, 20].map(busy)), { order: "efbdca", most: 2 });
});

Deno.test("runScheduled runs two mostly idle jobs per slot, unless there is only one slot", async () => {
  const times = [6, 5, 4, 3, 2, 1].map(waiting);
  assertEquals(await schedule(2, times), { order: "abcdef", most: 4 });
  assertEquals(await schedule(1, times), { order: "abcdef", most: 1 });
});

Deno.test(
  "[system] a job's recorded timing includes the CPU time it used",
  needs(LINUX),
  async () => {
    const script = "while (process.cpuUsage().user < 1_100_000);";
    const runner = new Runner({ requiresInstalled: false, print() {} });
    const times = await runner.measure([{ name: "spin", args: ["eval", "--no-config", script] }]);
    using directory = new TemporaryDirectory();
    writeTimes(`${directory.path}/times.json`, times);
    assertGreater(readTimes(`${directory.path}/times.json`).get("spin")!.cpu, 1);
  },
);
