/**
 * `raftkv snapshot`: backs up and restores the whole store.
 *
 * @module
 */

import type { Command } from "../command.ts";
import { UsageError } from "../failures.ts";
import { runSubcommand } from "../subcommands.ts";

/** Saves, inspects and restores backups, and lets nodes write snapshots. */
export const snapshotCommand: Command = {
  name: "snapshot",
  summary: "Back up and restore the whole store",
  usage: "save|inspect|restore FILE | take",
  arity: [1, 2],
  flags: () => [
    {
      name: "data",
      value: "DIR",
      verbs: ["restore"],
      summary: "data directory to create; must be empty or new",
    },
    {
      name: "id",
      value: "ID",
      verbs: ["restore"],
      summary: "id of this member in the new cluster",
    },
    {
      name: "cluster",
      value: "LIST",
      verbs: ["restore"],
      summary: "all members, as in n1=http://10.0.0.1:8001",
    },
    {
      name: "cluster-name",
      value: "TEXT",
      verbs: ["restore"],
      summary: "any text, the same for all members (default: none)",
    },
    { name: "token", value: "TEXT", verbs: ["restore"], summary: "same as --cluster-name" },
  ],
  details: [
    "save writes the current state to a file while the cluster continues to work. Only its " +
    "owner can read the file, which gets its name when it is complete. All commands refuse a " +
    "damaged backup with exit code 5.",
    "restore creates the data directory of one member of a new cluster. Run it once for each " +
    "member, with the same FILE, --cluster and --cluster-name, and with the member's own --id and " +
    "--data. Then start the nodes. The new cluster has a new id. If you restore the same file " +
    "again for another cluster, use another --cluster-name.",
    "take makes each node write a snapshot to its disk now, and delete the log before its " +
    "previous snapshot.",
  ],
  examples: [
    { line: "raftkv snapshot save monday.backup", meaning: "Back up a cluster on this machine" },
    {
      line: "raftkv snapshot inspect monday.backup",
      meaning: "Check a backup and show its content",
    },
    {
      line: "raftkv snapshot restore monday.backup --data /var/lib/raftkv --id n1 " +
        "--cluster n1=http://10.0.0.1:8001,n2=http://10.0.0.2:8001,n3=http://10.0.0.3:8001",
      meaning: "Create the data directory of n1; do the same for n2 and n3 on their hosts",
    },
  ],
  // Loaded when needed: `raftkv get` starts faster without these modules.
  run: (invocation) =>
    runSubcommand(invocation, {
      command: "snapshot",
      verbs: {
        save: async (_, path) =>
          await (await import("./snapshot/save.ts")).save(invocation, checked(path)),
        inspect: async (_, path) =>
          await (await import("./snapshot/restore.ts")).inspect(invocation, checked(path)),
        restore: async (_, path) =>
          await (await import("./snapshot/restore.ts")).restore(invocation, checked(path)),
        take: async () => await (await import("./snapshot/take.ts")).take(invocation),
      },
    }),
};

/** Returns the FILE argument, or fails if it is missing. */
function checked(path: string): string {
  if (path !== "") return path;
  throw new UsageError("Too few arguments: raftkv snapshot save|inspect|restore FILE");
}
