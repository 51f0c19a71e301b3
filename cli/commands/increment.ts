// `raftkv increment`: adds to a counter.

import type { IncrementBounds } from "@raftkv/client";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { UsageError } from "../failures.ts";
import { printable } from "../terminal/printable.ts";

/** Adds to a 64-bit counter, within bounds if they are given. */
export const incrementCommand: Command = defineCommand({
  name: "increment",
  summary: "Add to a counter",
  usage: "KEY",
  arity: [1, 1],
  flags: [
    { name: "by", value: "N", summary: "number to add (default 1); --by -1 subtracts 1" },
    { name: "min", value: "N", summary: "fail if the result would be below N" },
    { name: "max", value: "N", summary: "fail if the result would be above N" },
  ],
  details: [
    "The counter is a 64-bit integer. A key that does not exist counts as 0. A request that " +
    "is retried counts once.",
  ],
  examples: [
    { line: "raftkv increment visits", meaning: "Count a visit and print the total" },
    { line: "raftkv increment stock/7 --by -1 --min 0", meaning: "Take one item if any is left" },
  ],
  run: increment,
});

type IncrementFlagName = "by" | "min" | "max";

async function increment(
  invocation: Invocation<never, IncrementFlagName>,
  key: string,
): Promise<ExitCode> {
  const bounds: IncrementBounds = {
    ...parseIncrementFlag(invocation, "by", "delta"),
    ...parseIncrementFlag(invocation, "min", "min"),
    ...parseIncrementFlag(invocation, "max", "max"),
  };
  await using client = openCommandClient(invocation);
  const { value, ...written } = await client.increment(key, bounds);
  const text = `${printable(key)} = ${value}`;
  await invocation.output.result({ json: { key, value: `${value}`, ...written }, text });
  return EXIT.ok;
}

function parseIncrementFlag(
  { flags }: Invocation<never, IncrementFlagName>,
  flag: IncrementFlagName,
  name: keyof IncrementBounds,
): IncrementBounds {
  const text = flags.get(flag);
  if (text === undefined) return {};
  if (/^-?\d{1,19}$/.test(text)) return { [name]: BigInt(text) };
  throw new UsageError(`Cannot read --${flag}: Expected an integer: "${text}"`);
}
