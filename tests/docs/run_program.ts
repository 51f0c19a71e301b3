// Runs a program of the documents, and checks what `expected.ts` says of it.

import { assert, assertEquals, assertMatch } from "@std/assert";
import type { Block } from "../support/harness/code_blocks.ts";
import { PROGRAMS } from "./expected.ts";
import type { DocumentsStage, Enough, Ran } from "./stage.ts";

/** Checks the effects of a block that `run` runs. A block that runs forever gets an `Enough`. */
export async function checkProgram(
  { document, text }: Block,
  { stage, run }: {
    readonly stage: DocumentsStage;
    readonly run: (enough: Enough | undefined) => Promise<Ran>;
  },
): Promise<void> {
  const known = PROGRAMS.find((each) =>
    each.document === document && text.includes(each.has ?? "")
  );
  const { prints = /^$/, leaves, isEndless } = known ?? {};
  if (leaves !== undefined) await stage.kv.deleteRange({ prefix: leaves });
  const hasLeft = async () => leaves === undefined || await stage.kv.count({ prefix: leaves }) > 0;
  const enough = async (stdout: string) => prints.test(stdout) && await hasLeft();
  const { code, stdout, stderr } = await run(isEndless === true ? enough : undefined);
  assertEquals([code, stderr], [0, ""]);
  assertMatch(stdout, prints);
  assert(await hasLeft(), `${leaves} is not there`);
}
