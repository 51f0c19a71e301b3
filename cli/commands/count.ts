// `raftkv count`: counts keys.

import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { resolvePrefixArgument } from "../parse/keys.ts";
import { AT_FLAG, resolveReadOptions, STALE_FLAG } from "../parse/read_options.ts";
import { noteWildcard } from "./list.ts";

/** Prints the number of keys with a prefix. */
export const countCommand: Command = defineCommand({
  name: "count",
  summary: "Count keys",
  usage: "[PREFIX]",
  arity: [0, 1],
  flags: [AT_FLAG, STALE_FLAG],
  examples: [
    { line: "raftkv count", meaning: "Count all keys" },
    { line: "raftkv count db. --at 10m", meaning: "Count the keys of db. as of ten minutes ago" },
  ],
  job: "print",
  run: count,
});

async function count(invocation: Invocation<"stale", "at">, argument = ""): Promise<ExitCode> {
  const { flags, output } = invocation;
  await using client = openCommandClient(invocation);
  const options = await resolveReadOptions(client, flags);
  const count = await client.count({
    ...options,
    prefix: await resolvePrefixArgument(client, argument),
  });
  await output.result({ json: { count }, text: `${count}` });
  if (count === 0) await noteWildcard(output, argument);
  return EXIT.ok;
}
