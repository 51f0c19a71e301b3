// `raftkv pull`: makes a folder equal to a prefix.

import { type Command, defineCommand } from "../command.ts";

/** Writes the keys of a prefix as files, and tells a program to reload them. */
export const pullCommand: Command = defineCommand({
  name: "pull",
  summary: "Write the keys of a prefix to a folder, and reload",
  usage: "PREFIX FOLDER [-- COMMAND ARGUMENTS]",
  arity: [2, Infinity],
  flags: [
    { name: "watch", summary: "keep the folder current until Ctrl-C, through any outage" },
    {
      name: "settle",
      value: "TIME",
      summary: "with --watch, wait until changes have paused for this long (default 500ms)",
    },
    { name: "dry-run", summary: "show the plan; change no file, and run no command" },
    { name: "raw", summary: "write strings without JSON quotes, even into .json files" },
    { name: "delete", summary: "also delete the files that have no key" },
    { name: "max-delete", value: "N", summary: "refuse a plan that deletes more than N files" },
    {
      name: "exclude",
      value: "PATTERN",
      summary: "neither write nor delete names that match, as in .gitignore; may be repeated",
    },
  ],
  details: [
    "The inverse of raftkv sync: each key is one file, named by the part of the key after " +
    "PREFIX. A .json file gets the value as JSON, and any other file gets the value unchanged. " +
    "The changed files of one revision are staged and then renamed. An existing file keeps its " +
    "mode, and a file that is up to date is not touched.",
    "COMMAND runs after a change, without a shell. Until it succeeds, a hidden file in FOLDER " +
    "makes every pull run it again. With --watch, a failed COMMAND is retried after a second, " +
    "and the pause doubles up to a minute.",
    "A key is skipped if it would write outside FOLDER, through a link, or into a hidden path. The " +
    "other files are still written. Without --watch, the exit code is then 1, as it is if COMMAND " +
    "fails.",
    "--delete removes only regular files that are neither hidden nor excluded, and none if " +
    "PREFIX has no keys. It never deletes the token and certificate files that the command uses. " +
    "PREFIX must end in /, : or a full stop, and FOLDER must not be /. " +
    "docs/guides/any-language.md has a complete example.",
  ],
  examples: [
    { line: "raftkv pull shop/ settings/", meaning: "Write the files once" },
    {
      line: "raftkv pull shop/ settings/ --watch -- ./reload.sh",
      meaning: "Keep them current, and reload after each change",
    },
  ],
  mistakes: {
    "--prefix": "write raftkv pull PREFIX FOLDER",
    "--prune": "write --delete",
  },
  job: ({ flags }) => flags.has("dry-run") ? "check" : "change",
  run: async (invocation) => (await import("./pull/run_pull.ts")).pull(invocation),
});
