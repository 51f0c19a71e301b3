// Runs the jobs of `deno task test` and `deno task test:system` side by side. It prints a line for
// each job and the output of those that fail. It ends with the causes of the failures, since the end
// of a long log is what people see, and with the total: `N passed, N failed`.

import { checkJobs, type Job, testJobs } from "./gate/jobs.ts";
import { causeOf, type Count, countOf, summaryOf } from "./gate/report.ts";
import { Program } from "./harness/program.ts";
import { SUBTASKS } from "./task/subtasks.ts";
import { readTree } from "./tidy/tree.ts";

const PARTS = ["test", "test:system", "test:endurance"];
/** Ends a job that hangs; its output then shows the test. */
const JOB_MS_MAX = 15 * 60_000;

if (!Deno.args.every((arg) => PARTS.includes(arg))) {
  console.error("Usage: deno task test [test:system] [test:endurance]");
  console.error("To run the tests of one file or folder: deno task test:only PATH");
  Deno.exit(2);
}

const [test = false, system = false, endurance] = PARTS.map((part) => Deno.args.includes(part));
const paths = readTree(new URL("../", import.meta.url)).keys();
const queue = [...checkJobs({ test, system }), ...testJobs(paths, { test, system })];
const total = queue.length + Number(endurance);
// Many tests wait for other processes, so two more jobs keep the cores busy.
const parallel = Number(Deno.env.get("DENO_JOBS")) || navigator.hardwareConcurrency + 2;
const counts: Count[] = [];
const causes: string[] = [];

console.log(`Running ${total} jobs, ${parallel} at a time`);
await Promise.all(Array.from({ length: Math.max(parallel, 1) }, async () => {
  for (let job; (job = queue.shift()) !== undefined;) await run(job);
}));
// The endurance test needs idle cores.
if (endurance) await run({ name: "endurance", args: SUBTASKS.stress.endurance[1].split(" ") });
console.log([...causes, summaryOf(counts)].join("\n\n"));
if (counts.some(({ failed }) => failed > 0)) Deno.exit(1);

async function run({ name, args, env = {} }: Job): Promise<void> {
  const startedMs = performance.now();
  const program = new Program(Deno.execPath(), args, { env });
  const timer = setTimeout(() => program.signal("SIGKILL"), JOB_MS_MAX);
  const ok = (await program.ended).code === 0;
  clearTimeout(timer);
  const count = countOf(program.stdout, ok);
  counts.push(count);
  if (!ok) {
    const variables = Object.entries(env).map((pair) => pair.join("="));
    const output = program.stdout + program.stderr;
    console.log(`${output}\nRepeat:`, ...variables, "deno", ...args);
    causes.push(`${name} failed:\n${causeOf(output)}`);
  }
  console.log(
    `[${counts.length}/${total}]`.padStart(9),
    ok ? "ok    " : "FAILED",
    name.padEnd(36),
    `${count.passed} ok`.padStart(7),
    `${((performance.now() - startedMs) / 1_000).toFixed(1)} s`.padStart(8),
  );
}
