// The guide "Configuration from git" in its order, with its program running beside the commands.

import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { readBlocks } from "../support/harness/checkout.ts";
import { needs } from "../support/needs.ts";
import { DocumentsStage } from "./stage.ts";

const GUIDE = "docs/guides/configuration-from-git.md";

Deno.test(
  "[system] the program in the configuration-from-git guide reloads its config after a sync and after a rollback",
  needs("bash"),
  async () => {
    await using stage = await DocumentsStage.open();
    const [create, created, program, review, plan, apply, rollback] = readBlocks(GUIDE);
    const run = async (lines: string) => {
      const { code, stdout, stderr } = await stage.command(lines);
      assertEquals(code, 0, stderr);
      return stdout + stderr;
    };
    assertStringIncludes(await run(create!), created!.replace(/\d+$/, ""));
    const steps = [
      [/pageSize: 20[^]*Welcome/, async () => {
        assertEquals(await run(review!), `${plan}\n`);
        assertMatch(
          await run(apply!),
          /to undo this: raftkv rollback shop\/ .*--to \d+ --until \d+\n$/,
        );
      }],
      [/pageSize: 50/, () => run(rollback!)],
      [/pageSize: 50[^]*pageSize: 20[^]*Welcome/, () => Promise.resolve()],
    ] as const;
    let done = 0;
    const { code, stdout } = await stage.program(program!, GUIDE, async (stdout) => {
      if (steps[done]![0].test(stdout)) await steps[done++]![1]();
      return done === steps.length;
    });
    assertEquals(code, 0);
    assertEquals(/pageSize: 50 \},\s+.banner/.exec(stdout), null, "It saw half of a change");
  },
);
