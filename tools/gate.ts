/**
 * The gate: runs the named tasks, one line each, and stops at the first failure with its whole
 * output. Tasks joined by commas run side by side. The last line counts steps and tests:
 * `N passed, N failed`.
 *
 * @module
 */
import { countOf } from "./gate/count.ts";
import { runTask } from "./gate/task.ts";

let passed = 0;
let failed = 0;

for (const names of Deno.args) {
  await Promise.all(
    names.split(",").map(async (name) => {
      const { ok, output, seconds } = await runTask(name);
      const count = countOf(output, ok);
      passed += count.passed;
      failed += count.failed;
      if (!ok) console.log(output);
      console.log(
        `${ok ? "ok    " : "FAILED"} ${name.padEnd(14)} ${seconds.toFixed(1).padStart(6)} s`,
      );
    }),
  );
  if (failed > 0) break;
}

console.log(`${passed} passed, ${failed} failed`);
if (failed > 0) Deno.exit(1);
