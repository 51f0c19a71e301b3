// The guide to core/raft names functions and fields that exist.

import { assertEquals, assertGreater } from "@std/assert";
import { read } from "../support/harness/checkout.ts";

/** Names in backticks, followed by "in" and a link to their file. */
const CITATION = /((?:`\w+`(?:,| and)?\s+)+)in\s+\[`[^`]+`\]\(([^)]+)\)/g;

Deno.test("each name that the guide to core/raft cites is declared in the file that it links", () => {
  const cited = [...read("core/raft/README.md").matchAll(CITATION)].flatMap(([, names, file]) =>
    names!.match(/(?<=`)\w+(?=`)/g)!.map((name) => ({ name, file }))
  );
  assertGreater(cited.length, 25);
  const missing = cited.filter(({ name, file }) => {
    const declared = read(`core/raft/${file}`)
      .matchAll(/(?:function |class |interface |^ {2}(?:readonly )?)(\w+)/gm);
    return !declared.some(([, each]) => each === name);
  });
  assertEquals(missing, []);
});
