// Today's program accepts the commands of earlier releases, and does the same.

import { assertGreater } from "@std/assert";
import { connect } from "@raftkv/client";
import { parseCommandLine } from "../cli/parse.ts";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { assertRunsAsNoted, readNotedCommands } from "./noted_commands.ts";
import { FOURTH_RELEASE, isBefore, promisedBy, RELEASES } from "./release.ts";
import { heavy } from "../support/heavy.ts";

/**
 * Corrects two results of imports. One that fails at its second line has stored the first, and the keys
 * of one share a revision.
 */
function corrected(recorded: string): string {
  return recorded.replace(/^(.*"import".*)"not_applied"(.*"bad_line")/m, '$1"unknown"$2')
    .replace(
      '"i/2","createRevision":16,"modRevision":16',
      '"i/2","createRevision":15,"modRevision":15',
    );
}

/** Writes a key again, since the record has two revisions for the import of two keys. */
async function useUpRevision(url: string): Promise<void> {
  await using kv = connect({ endpoints: [url], discover: false, timeoutMs: 60_000 });
  await kv.put("claimed", true);
}

for (const release of RELEASES) {
  Deno.test(`every CLI command and flag of release ${release} still parses`, async () => {
    const lines = await Deno.readTextFile(promisedBy(release, "command_lines.txt"));
    for (const line of lines.trimEnd().split("\n")) await parseCommandLine(line);
  });

  Deno.test(
    `CLI commands keep the exit codes and output of release ${release}, apart from additions`,
    heavy,
    async () => {
      const recorded = await Deno.readTextFile(promisedBy(release, "commands.ndjson"));
      const hasOldImport = isBefore(release, FOURTH_RELEASE);
      const all = readNotedCommands(hasOldImport ? corrected(recorded) : recorded);
      assertGreater(all.length, 40);
      await using cluster = await Cluster.start([], { size: 1 });
      const node = await cluster.leader();
      for (const noted of all) {
        await assertRunsAsNoted(node.url, noted);
        const hasImported = noted.line.args[0] === "import" && noted.code === 0;
        if (hasOldImport && hasImported) await useUpRevision(node.url);
      }
    },
  );
}
