// The type checker makes most of these assertions: an error that is expected and missing fails it.

import { assertEquals } from "@std/assert";
import { defineCommand, flagsOf, type Invocation } from "../../cli/command.ts";

const FLAGS = [
  { name: "dry-run", summary: "write nothing" },
  { name: "format", value: "NAME", summary: "format of the file" },
] as const;

Deno.test("defineCommand's types reject undeclared flags and mixing up switches with value flags", async () => {
  const described = { name: "try", summary: "Try", flags: FLAGS };
  const command = defineCommand({
    ...described,
    run({ flags }) {
      // @ts-expect-error: the name is misspelt
      flags.has("dryrun");
      // @ts-expect-error: a flag with a value is no switch
      flags.has("format");
      // @ts-expect-error: a switch has no value
      flags.get("dry-run");
      return Promise.resolve(
        flags.has("dry-run") && flags.get("format") && flags.get("node") ? 0 : 1,
      );
    },
  });
  defineCommand({
    ...described,
    // @ts-expect-error: the command has no --yes
    run: (_: Invocation<"yes">) => Promise.resolve(0),
  });
  assertEquals(await flagsOf(command), FLAGS);
});
