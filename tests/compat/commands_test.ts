// Today's program accepts the commands of the last release, and does the same.

import { assertGreater } from "@std/assert";
import { parseCommandLine } from "../cli/parse.ts";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { assertRunsAsNoted, readNotedCommands } from "./noted_commands.ts";
import { promised } from "./release.ts";
import { heavy } from "../support/heavy.ts";

Deno.test("every CLI command and flag of the last release still parses", async () => {
  const lines = await Deno.readTextFile(promised("command_lines.txt"));
  for (const line of lines.trimEnd().split("\n")) await parseCommandLine(line);
});

Deno.test(
  "CLI commands keep the exit codes and output of the last release, apart from additions",
  heavy,
  async () => {
    const all = readNotedCommands(await Deno.readTextFile(promised("commands.ndjson")));
    assertGreater(all.length, 40);
    await using cluster = await Cluster.start([], { size: 1 });
    const node = await cluster.leader();
    for (const noted of all) await assertRunsAsNoted(node.url, noted);
  },
);
