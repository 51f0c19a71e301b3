// `raftkv wal`: shows or checks a data directory.

import { type Command, defineCommand } from "../command.ts";

/** Prints the records of a data directory, or checks its files. */
export const walCommand: Command = {
  name: "wal",
  summary: "Show or check a data directory",
  details: [
    "Both commands only read and take no lock, so the node may be running. The exit code is 5 if " +
    "a file is corrupt. An incomplete record at the end of the log (a torn tail) is not " +
    "corruption: the node was writing it, or crashed while writing it, and removes it without " +
    "losing an acknowledged write.",
  ],
  subcommands: [
    defineCommand({
      name: "dump",
      summary: "Print each snapshot, segment and record as a line",
      usage: "DIR",
      arity: [1, 1],
      examples: [{
        line: "raftkv wal dump data/n1 --json",
        meaning: "Print every record as a line of JSON",
      }],
      job: "check",
      run: async (invocation, path) =>
        (await import("./wal/subcommands.ts")).dump(invocation, path),
    }),
    defineCommand({
      name: "verify",
      summary: "Check all files, and show whether a node would start",
      usage: "DIR",
      arity: [1, 1],
      examples: [{ line: "raftkv wal verify data/n1", meaning: "Check a data directory" }],
      job: "check",
      run: async (invocation, path) =>
        (await import("./wal/subcommands.ts")).verify(invocation, path),
    }),
  ],
};
