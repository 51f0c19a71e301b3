// Today's program accepts the commands of earlier releases, and does the same.

import { assertGreater } from "@std/assert";
import { parseCommandLine } from "../cli/parse.ts";
import { LoneNode } from "./lone_node.ts";
import { assertRunsAsNoted, readNotedCommands } from "./noted_commands.ts";
import { promisedBy, RELEASES } from "./release.ts";

/** Corrects a wrong result: the import that fails at its second line has stored the first. */
function corrected(recorded: string): string {
  return recorded.replace(/^(.*"import".*)"not_applied"(.*"bad_line")/m, '$1"unknown"$2');
}

for (const release of RELEASES) {
  Deno.test(`every command and flag of ${release} is understood`, async () => {
    const lines = await Deno.readTextFile(promisedBy(release, "command_lines.txt"));
    for (const line of lines.trimEnd().split("\n")) await parseCommandLine(line);
  });

  Deno.test(`commands end and print as in ${release}, and may tell more`, async () => {
    const recorded = await Deno.readTextFile(promisedBy(release, "commands.ndjson"));
    const all = readNotedCommands(corrected(recorded));
    assertGreater(all.length, 40);
    await using node = await LoneNode.start();
    for (const noted of all) await assertRunsAsNoted(node.url, noted);
  });
}
