// Every guarantee of the manual has a checker, and a mutant that this checker must find.

import { assert, assertEquals } from "@std/assert";
import { sourceOf } from "../../tools/mutants/copy.ts";
import { FAMILIES } from "../../tools/mutants/families.ts";
import { GUARANTEES } from "./guarantees.ts";

Deno.test("the GUARANTEES table matches the bold terms and headings of docs/guarantees.md", async () => {
  const [page = ""] = (await sourceOf("docs/guarantees.md")).split("## When to choose another");
  const bold = page.split("**").filter((_, at) => at % 2 === 1);
  const headings = Array.from(page.matchAll(/^#{2,3} (.*)/gm), ([, title = ""]) => title);
  const names = [...bold, ...headings].map((name) => name.replace(/\s+/g, " ").replace(/\.$/, ""));
  assertEquals(Object.keys(GUARANTEES).sort(), names.sort());
});

Deno.test("each documented guarantee names a mutant that its checker is required to detect", async () => {
  const mutants = Object.values(FAMILIES).flatMap(({ mutants }) => mutants);
  const invariants = await sourceOf("tests/methods/invariants.md");
  for (const [checker, words] of Object.values(GUARANTEES).flat()) {
    const named = mutants.filter(({ bug }) => bug.startsWith(words));
    assertEquals(named.length, 1, `The mutants that begin with "${words}"`);
    const { killer } = named[0]!;
    const checkers = killer.harness === "test" ? ["test"] : killer.rules;
    assert(checkers.includes(checker), `${checker} need not find that ${words}`);
    assert(checker === "test" || invariants.includes(`| ${checker} `), `${checker} is not listed`);
  }
});
