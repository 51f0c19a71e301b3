// `raftkv elect`: runs a program on the elected leader.

import { rawJson } from "@raftkv/client";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import type { Sink } from "../context.ts";
import { EXIT } from "../exit_code.ts";
import { CommandFailure } from "../failures.ts";
import { formatBytesPreview } from "../terminal/binary.ts";
import { formatValueForTerminal, printable, printableValue } from "../terminal/printable.ts";
import { LOCK_AND_ELECT_FLAGS, runWhileHolding } from "../run_while_holding.ts";

/** Runs a program while it is the elected leader, or shows the leader. */
export const electCommand: Command = defineCommand({
  name: "elect",
  summary: "Run a program as the elected leader",
  usage: "NAME [VALUE [-- PROGRAM ARGUMENTS]]",
  arity: [1, Infinity],
  flags: LOCK_AND_ELECT_FLAGS,
  details: [
    "With VALUE, waits to be elected, publishes VALUE and runs PROGRAM like raftkv lock, with " +
    "the same variables and signals. With NAME alone, prints the value of the elected leader.",
  ],
  examples: [
    { line: "raftkv elect cron host-1 -- ./cron.sh", meaning: "Run cron.sh on one host at a time" },
    { line: "raftkv elect cron", meaning: "Show who is elected" },
  ],
  // Without a program, the output is the only way to learn the result, so the command ends if
  // nobody reads it.
  job: ({ positionals }) => positionals.length > 2 ? "change" : "print",
  run: elect,
});

function elect(
  invocation: Invocation<never, "ttl" | "wait">,
  name: string,
  value?: string,
  ...program: string[]
): Promise<number> {
  if (value === undefined) return showElectedLeader(invocation, name);
  return runWhileHolding(invocation, {
    claim: (client, options) => client.elect(name, { ...options, value }),
    program,
    what: `leadership of ${printable(name)}`,
    held: `elected for ${printable(name)}`,
  });
}

async function showElectedLeader(invocation: Invocation, name: string): Promise<number> {
  await using client = openCommandClient(invocation);
  const elected = await client.elected(name);
  if (elected === null) {
    const detail = { code: "key_not_found", exitCode: EXIT.notFound };
    throw new CommandFailure(`Nobody is elected for ${printable(name)}`, detail);
  }
  const text = `${
    describeValue(elected.value, invocation.context.stdout)
  } (token ${elected.token})`;
  await invocation.output.result({ json: elected, text });
  return EXIT.ok;
}

function describeValue(value: unknown, { isTerminal }: Sink): string {
  if (isTerminal && value instanceof Uint8Array) return formatBytesPreview(value);
  const raw = rawJson(JSON.stringify(value));
  return isTerminal ? formatValueForTerminal({ key: "", raw }) : printableValue(raw);
}
