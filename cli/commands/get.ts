// `raftkv get`: reads a key.

import { type Command, defineCommand, type Invocation } from "../command.ts";
import { CommandFailure } from "../failures.ts";
import { openCommandClient } from "../connect/connection.ts";
import type { Sink } from "../context.ts";
import { countWithNoun } from "../parse/units.ts";
import { hexdump } from "../terminal/binary.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { DENO_KEY_HELP, resolveKeyArgument } from "../parse/keys.ts";
import {
  binaryValueOrNull,
  formatPairForPipe,
  formatPairForSink,
  type Pair,
  printableKey,
} from "../terminal/printable.ts";
import { AT_FLAG, resolveReadOptions, STALE_FLAG } from "../parse/read_options.ts";

/** Reads a key and shows it as `key = value`. */
export const getCommand: Command = defineCommand({
  name: "get",
  summary: "Read a key",
  usage: "KEY",
  arity: [1, 1],
  flags: [
    { name: "raw", summary: "print only the value, unchanged" },
    AT_FLAG,
    STALE_FLAG,
  ],
  details: [
    "Prints KEY = VALUE. A string is shown as it is, or quoted if it has control " +
    "characters. Other values are shown as JSON.",
    "A terminal shows binary values as hexdump -C does, and quotes a string that looks like " +
    'another value, such as "5". ' +
    "In a pipe, a binary value is printed in base64, after the prefix base64:.",
    "--raw prints the value alone and unchanged. It adds a newline only on a terminal.",
    DENO_KEY_HELP,
  ],
  examples: [
    { line: "raftkv get db.host", meaning: "Prints: db.host = postgres.internal" },
    { line: "raftkv get db.host --at 1200", meaning: "Show the value at an earlier revision" },
    { line: "raftkv get tls.cert --raw > cert.pem", meaning: "Write the value to a file" },
  ],
  mistakes: {
    arguments: "get reads one key; raftkv list PREFIX reads several",
  },
  job: "print",
  run: get,
});

async function get(invocation: Invocation<"raw" | "stale", "at">): Promise<ExitCode> {
  const { positionals: [argument = ""], flags, output, context } = invocation;
  await using client = openCommandClient(invocation);
  const key = await resolveKeyArgument(client, argument);
  const response = await client.get(key, await resolveReadOptions(client, flags));
  if (response === null) throw keyNotFoundFailure(key, flags.get("at"));
  const { stdout } = context;
  if (output.isJson || !flags.has("raw")) {
    const text = describePair(response, stdout);
    await output.result({ json: response, text });
    return EXIT.ok;
  }
  await stdout.write(response.bytes);
  if (stdout.isTerminal) await stdout.write("\n");
  return EXIT.ok;
}

function describePair(pair: Pair, sink: Sink): string {
  if (!sink.isTerminal) return formatPairForPipe(pair);
  const { columns } = sink;
  const bytes = binaryValueOrNull(pair);
  if (bytes === null) return formatPairForSink(pair, sink, { columns });
  const head = `${printableKey(pair.key)} = ${countWithNoun(bytes.length, "byte")}`;
  return [head, ...hexdump(bytes, columns)].join("\n");
}

/** Returns the error for a key that does not exist. `at` is the value of `--at`, if it was given. */
export function keyNotFoundFailure(key: string, at?: string): CommandFailure {
  const when = at === undefined ? "" : ` (with --at ${printableKey(at)})`;
  return new CommandFailure(`No such key: ${printableKey(key)}${when}`, {
    code: "key_not_found",
    exitCode: EXIT.notFound,
  });
}
