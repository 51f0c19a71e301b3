// Lines for `raftkv`, as far as the program understands them without doing anything.

import { assert } from "@std/assert";
import {
  checkArity,
  findCommand,
  parseLine,
  splitOffCommandName,
} from "../../cli/parse/arguments.ts";

/** @throws if the line is none of the program's */
export async function parseCommandLine(line: string): Promise<void> {
  const words = line.replace(/ [<>] \S+$/, "").match(/"[^"]*"|'[^']*'|\S+/g) ?? [];
  const [, ...args] = words.map((word) => word.replace(/^(["'])(.*)\1$/, "$2"));
  const { name, rest } = splitOffCommandName(args);
  if (rest.includes("--help")) return;
  assert(name !== undefined, line);
  const found = await findCommand({ name, rest });
  const { positionals } = await parseLine(found, rest);
  // A line may name a subcommand and its flags without the arguments.
  if (found.parent === undefined || positionals.length > 0) checkArity(found, positionals);
}
