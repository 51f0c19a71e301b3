// Tools refuse flags that they do not know with one line, which names their help.

import { assertEquals } from "@std/assert";
import { run } from "../../tools/run.ts";
import { heavy } from "../support/heavy.ts";

const ROOT = new URL("../../", import.meta.url);

/** By their tasks; what each must not take. */
const TOOLS = [
  ["sim", "tools/sim/main.ts", "--seeds=0", "--seed=x"],
  [
    "stress mutants",
    "tools/mutants/main.ts",
    "--jobs=x",
    "--row=none",
    "--family=none",
    "--tenth=10",
  ],
  ["stress explore", "tools/explore.ts", "--depth=0", "--start=nowhere"],
  ["stress kill", "tests/process/stress_kill.ts", "--rounds=0", "--writes=20001"],
  ["stress locks", "tests/process/stress_locks.ts", "--rounds=many"],
  ["build binary", "tools/compile/main.ts", "--target=nowhere", "--output=", "cli/mod.ts"],
  ["bench compare", "bench/compare.ts", "--rounds=0"],
  ["bench clients", "bench/clients.ts", "--rounds=0", "--seconds=x", "--node=/nowhere/node"],
  ["bench denokv", "bench/denokv.ts", "--rounds=0", "--only=x"],
  ["bench fleet", "bench/fleet.ts", "--runs=0", "--clients=c", "--events=flood", "--slow=101"],
  ["bench profile", "bench/profile.ts", "--clients=0"],
] as const;

async function runTool(script: string, flag: string) {
  const args = ["run", "--no-prompt", "--allow-read", "--allow-env", "--allow-sys", script, flag];
  const { code, stdout, stderr } = await run(Deno.execPath(), args, { cwd: ROOT });
  return { code, out: stdout.trim(), lines: stderr.trim().split("\n") };
}

for (const [task, script, ...wrong] of TOOLS) {
  Deno.test(
    `deno task ${task} exits with 2 and points to --help on an unknown or invalid flag`,
    heavy,
    async () => {
      for (const flag of ["--nonsense", ...wrong]) {
        const { code, out, lines } = await runTool(script, flag);
        assertEquals([code, out, lines.length], [2, "", 2], `${flag}: ${lines.join("; ")}`);
        assertEquals(lines[0]?.startsWith("Cannot "), true, lines[0]);
        assertEquals(lines[1], `Try: deno task ${task} --help`);
      }
    },
  );

  Deno.test(`deno task ${task} --help prints its options and exits with 0`, heavy, async () => {
    const { code, out, lines } = await runTool(script, "--help");
    assertEquals([code, lines.join("")], [0, ""]);
    assertEquals(out.includes("--"), true, out);
  });
}
