// `raftkv recover`: starts a new cluster from one member.

import { type Command, defineCommand, type Invocation } from "../command.ts";
import type { ExitCode } from "../exit_code.ts";

/** Starts a new cluster from one member. */
export const recoverCommand: Command = defineCommand({
  name: "recover",
  summary: "Start a new cluster from one member when the majority is lost",
  usage: "--force-new-cluster",
  flags: [
    { name: "force-new-cluster", summary: "required: start a new cluster" },
    { name: "data", value: "DIR", summary: "data directory of the member; its node must not run" },
    {
      name: "id",
      value: "ID",
      summary: "id or name of the member (default: the member that owns DIR)",
    },
    {
      name: "advertise",
      value: "URL",
      summary: "URL of the member (default: the one in DIR)",
    },
    { name: "yes", summary: "do not ask for confirmation" },
  ],
  details: [
    "Use this only if a majority of the members is lost for good. Stop the remaining nodes, and " +
    "run raftkv wal verify DIR on each. Choose the member whose last entry has the highest term, " +
    "and then the highest index. Keep a copy of its directory, and move the data directories of " +
    "the other members aside.",
    "Writes that only the other members had are lost, even acknowledged ones. The command " +
    "prints the last revision that it keeps.",
    "The member becomes the only voter of a cluster with a new id, so members of the old " +
    "cluster cannot connect to it. An entry in the log records the recovery, and the old files " +
    "stay in the directory under other names. The command refuses a directory that is corrupt " +
    "or in use by a node.",
  ],
  examples: [
    {
      line: "raftkv recover --force-new-cluster --data /var/lib/raftkv",
      meaning: "Continue with this member alone, after asking for confirmation",
    },
  ],
  run: recover,
});

async function recover(
  invocation: Invocation<"force-new-cluster" | "yes", "advertise" | "data" | "id">,
): Promise<ExitCode> {
  const { forceNewCluster } = await import("./recover/force_new_cluster.ts");
  return await forceNewCluster(invocation);
}
