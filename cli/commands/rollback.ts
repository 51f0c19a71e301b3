// `raftkv rollback`: gives the keys of a prefix their earlier values.

import { type Command, defineCommand } from "../command.ts";
import { WHEN_ARGUMENT_HELP } from "../parse/revision_or_time.ts";

/** Rolls a prefix back on the running cluster. */
export const rollbackCommand: Command = defineCommand({
  name: "rollback",
  summary: "Bring the keys of a prefix back to an earlier state",
  usage: "PREFIX --to WHEN",
  arity: [0, 1],
  flags: [
    { name: "to", value: "WHEN", summary: "the revision or time to go back to" },
    {
      name: "until",
      value: "WHEN",
      summary:
        "undo only the changes up to this revision or time, and keep later ones (default: now)",
    },
    {
      name: "from",
      value: "FILE|TARGET",
      summary: "take the keys from a backup, or from those in a directory or an s3:// URL",
    },
    { name: "store", value: "ID", summary: "with --from TARGET: read the backups of this store" },
    { name: "all", summary: "roll back all keys, instead of a PREFIX" },
    {
      name: "include-leased",
      summary: "also delete and overwrite keys that have a lease or TTL now, and may be locks",
    },
    { name: "dry-run", summary: "list every change without applying it" },
    { name: "yes", summary: "do not ask for confirmation" },
  ],
  details: [
    "Shows what it would change, and asks for confirmation. It then restores deleted and changed " +
    "keys with their exact values, and deletes keys that were created since. These are new " +
    "revisions, which watches see and another rollback can undo. It is not atomic: a transaction " +
    "takes up to 128 keys.",
    "It skips and lists keys that change meanwhile, locks and elections, keys that a lease " +
    "holds now, keys whose lease has ended, and keys or values that are too large for a " +
    "transaction. If it is interrupted, " +
    "resume it with the command that it has printed. --timeout is for each request, and 30s by default.",
    "It also skips a key whose lease the token may not use, and then exits with code 1.",
    "If the values that it replaces do not fit in the history, it warns first, and prints no " +
    "command to undo the rollback.",
    WHEN_ARGUMENT_HELP,
  ],
  examples: [
    { line: "raftkv rollback shop/ --to 10m", meaning: "Undo the last ten minutes below shop/" },
    {
      line: "raftkv rollback shop/ --to 1199 --until 1200",
      meaning: "Undo revision 1200 alone",
    },
    {
      line: "raftkv rollback shop/ --from monday.backup",
      meaning: "Take the keys below shop/ from a backup",
    },
  ],
  job: ({ flags }) => flags.has("dry-run") ? "check" : "change",
  run: async (invocation, prefix) =>
    (await import("./rollback/run_rollback.ts")).rollback(invocation, prefix),
});
