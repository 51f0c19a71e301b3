// The exit code of every command is true, whatever happens to its output.

import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { walkCommands } from "../../../cli/command.ts";
import { loadCommands } from "../../../cli/commands.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { slow } from "../../support/needs.ts";
import { JOINING } from "../../server/membership/joining_nodes.ts";
import { withNode } from "../in_process_node.ts";
import { type Breakage, BrokenRun, CLOSED, FULL } from "./broken_streams.ts";
import { type Attempt, CASES } from "./cases.ts";
import { heavy } from "../../support/heavy.ts";

const BREAKAGES: Readonly<Record<string, Breakage>> = {
  "stdout closed": { stdout: CLOSED },
  "stderr closed": { stderr: CLOSED },
  "both closed": { stdout: CLOSED, stderr: CLOSED },
  "both on a full disk": { stdout: FULL, stderr: FULL },
};

/** A command of each kind. Every attempt starts a node, so the others are left to the slow tests. */
const SAMPLE = ["put", "list", "lock", "sync", "health", "token create", "auth enable", "proxy"];

Deno.test("every command has a test case for closed or full output streams", async () => {
  const leaves = walkCommands(await loadCommands()).filter(({ command }) => !command.subcommands);
  const covered = Object.keys(CASES).filter((path) => CASES[path]!.length > 0);
  assertEquals(covered.sort(), leaves.map(({ path }) => path).toArray().sort());
});

for (const [path, cases] of Object.entries(CASES)) {
  const options = SAMPLE.includes(path) ? heavy : slow;
  Deno.test(
    options.prefix +
      `${path} exits with a code that matches its outcome when stdout or stderr is closed or full`,
    options,
    async () => {
      for (const prepare of cases) {
        for (const [name, breakage] of Object.entries(BREAKAGES)) {
          await withNode(async (node) => {
            using directory = new TemporaryDirectory();
            await using site = new InProcessCluster(JOINING);
            await node.kv.put("a/1", 1);
            const attempt = await prepare({ ...node, site, directory: directory.path });
            const env = { ...node.env, ...attempt.given?.env };
            const run = new BrokenRun(attempt.line, { ...attempt.given, ...breakage, env });
            await check(run, { attempt, breakage, what: `${attempt.line}, ${name}` });
          });
        }
      }
    },
  );
}

async function check(
  run: BrokenRun,
  { attempt, breakage, what }: { attempt: Attempt; breakage: Breakage; what: string },
): Promise<void> {
  const { code: usual = 0, isMade, needsStdout, isEndless } = attempt;
  if (isEndless) {
    await until(what, () => isMade!(run)).finally(() => run.surroundings.stop("terminate"));
    return assertEquals(await run.code, usual, what);
  }
  const code = await run.code;
  const made = await isMade?.(run);
  if (needsStdout && breakage.stdout !== undefined) {
    assertEquals([code, made], [1, false], what);
  } else if (breakage.stdout !== FULL || run.writes === 0) {
    assertEquals([code, made ?? true], [usual, true], what);
  } else if (made === undefined) {
    assertNotEquals(code, 0, what);
  } else {
    assert(code === (made ? 3 : 1), `${what}: ${code}, and the change is made: ${made}`);
  }
}
