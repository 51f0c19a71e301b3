// `raftkv compact`: deletes old revisions.

import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import {
  isCompactedError,
  parseRevisionOrTime,
  revisionAt,
  WHEN_ARGUMENT_HELP,
} from "../parse/revision_or_time.ts";

/** Deletes the history before a revision. */
export const compactCommand: Command = defineCommand({
  name: "compact",
  summary: "Delete the history before a revision",
  usage: "WHEN",
  arity: [1, 1],
  details: [
    "Revisions before WHEN can no longer be read or watched. The cluster also compacts by " +
    "itself: it keeps the last hour of history, but not more than 100,000 revisions or 256 MiB.",
    WHEN_ARGUMENT_HELP,
  ],
  examples: [{ line: "raftkv compact 1200", meaning: "Delete the history before revision 1200" }],
  run: compact,
});

async function compact(invocation: Invocation, text: string): Promise<ExitCode> {
  const when = parseRevisionOrTime(text, "WHEN");
  await using client = openCommandClient(invocation);
  const until = await revisionAt(client, when).catch(async (error) => {
    if (!isCompactedError(error)) throw error;
    await invocation.output.note(`nothing is deleted: ${error.message}`);
    return null;
  });
  const { compactRevision, revision } = until === null
    ? await client.describeNode()
    : await client.compact(until);
  await invocation.output.result({
    json: { compactRevision, revision },
    text: `revisions ${Math.max(1, compactRevision)} to ${revision} are kept`,
  });
  return EXIT.ok;
}
