// `raftkv sync`: makes a prefix equal to a file or folder.

import { type Command, defineCommand } from "../command.ts";

/** Writes the differences between files and the keys of a prefix. */
export const syncCommand: Command = defineCommand({
  name: "sync",
  summary: "Make the keys of a prefix equal to a file or folder",
  usage: "SOURCE PREFIX",
  arity: [2, 2],
  flags: [
    { name: "delete", summary: "also delete the keys that the source lacks" },
    { name: "max-delete", value: "N", summary: "refuse a plan that deletes more than N keys" },
    {
      name: "exclude",
      value: "PATTERN",
      summary: "neither write nor delete names that match, as in .gitignore; may be repeated",
    },
    {
      name: "allow-non-atomic",
      summary: "apply a plan that needs several transactions, which clients may see in parts",
    },
    { name: "dry-run", summary: "print the plan without applying it" },
    { name: "check", summary: "as --dry-run, but exit with 1 if there is a difference" },
    { name: "show-values", summary: "print the values in the plan, even secret ones" },
    { name: "format", value: "NAME", summary: "format of a single file (default: by its name)" },
    { name: "yes", summary: "do not ask for confirmation" },
  ],
  details: [
    "A file is read as raftkv import reads it. In a folder each file is one key, named by its " +
    "path in the folder. A .json file is stored as JSON, and any other file unchanged, as text " +
    "or bytes. Hidden files are left out, and their keys are not deleted. A link must stay " +
    "within the folder.",
    "Prints + for a new key, - for a key to delete, and both for a changed value. On a terminal " +
    "it then asks for confirmation. A script needs --yes only to delete. It writes only what " +
    "differs, and never touches locks or keys with a lease.",
    "A plan of up to 128 changes and 1.5 MiB in total is applied in one transaction. A larger " +
    "plan is refused without --allow-non-atomic. With it, deletions come last. A source with any " +
    "error changes nothing.",
    "Exit code 0 means that the prefix matched the source at some revision. Skipped keys are not " +
    "compared, and extra keys count only with --delete. The command fails if another writer " +
    "prevents a match.",
    "With --delete, PREFIX must end in /, : or a full stop, and the source must not be empty. " +
    "docs/guides/configuration-from-git.md has a complete example.",
  ],
  examples: [
    { line: "raftkv sync config/ shop/ --dry-run", meaning: "Show what would change" },
    {
      line: "raftkv sync config/ shop/ --delete --max-delete 20 --yes",
      meaning: "Make shop/ equal to the folder",
    },
  ],
  mistakes: {
    "--prefix": "write raftkv sync SOURCE PREFIX",
    "--prune": "write --delete",
  },
  job: ({ flags }) => flags.has("dry-run") || flags.has("check") ? "check" : "change",
  run: async (invocation) => (await import("./sync/run_sync.ts")).sync(invocation),
});
