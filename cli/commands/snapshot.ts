// `raftkv snapshot`: backs up and restores the whole store.

import { type Command, defineCommand, type Invocation } from "../command.ts";
import { requestEach, timeoutMsOf } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";

const TARGET_HELP =
  "TARGET is the --backup-dir of a node, or its --backup-url s3://BUCKET/PREFIX. " +
  "The other settings of a bucket come from the same RAFTKV_BACKUP_* variables as for a node.";

const DEFAULT_TARGET_HELP = "TARGET defaults to RAFTKV_BACKUP_DIR, or else to RAFTKV_BACKUP_URL.";

const MOMENT_FLAG = {
  name: "store",
  value: "STORE[@MOMENT]",
  summary: "with TARGET: as for --restore (default: the latest state of the only store)",
} as const;

/** Saves, inspects and restores backups, and lets nodes write snapshots. */
export const snapshotCommand: Command = {
  name: "snapshot",
  summary: "Back up and restore the whole store",
  details: [
    "For backups on a schedule, start the nodes with --backup-dir or --backup-url. To restore, " +
    "start all of them with --restore (RAFTKV_RESTORE). A corrupt backup is refused with exit code 5.",
  ],
  subcommands: [
    defineCommand({
      name: "save",
      summary: "Write a backup to a file or to standard output",
      usage: "FILE",
      arity: [1, 1],
      flags: [{ name: "stale", summary: "save what one node has, without a majority" }],
      details: [
        "The cluster keeps serving requests meanwhile. The file appears only when it is complete, " +
        "and only its owner can read it.",
        "With - as FILE, or with a pipe or a device, the backup is streamed and the report goes " +
        "to standard error. The backup is complete only if the exit code is 0.",
        "A backup with --stale may lack acknowledged writes. The file is marked, and inspect and " +
        "restore say so.",
        "A backup of a newer release is kept if its checksum is right. A note says what was not checked.",
      ],
      examples: [{
        line: "raftkv snapshot save monday.backup",
        meaning: "Back up a cluster on this machine",
      }, {
        line: "raftkv snapshot save - | gzip > monday.backup.gz",
        meaning: "Compress the backup as it arrives",
      }],
      run: async (invocation, path) => (await import("./snapshot/save.ts")).save(invocation, path),
    }),
    defineCommand({
      name: "list",
      summary: "List the stores, moments and backups in a directory or bucket",
      usage: "[TARGET]",
      arity: [0, 1],
      flags: [
        { name: "store", value: "ID", summary: "list only the backups of this store" },
        { name: "latest", summary: "print only the path of the latest intact backup" },
      ],
      details: [
        "Each moment between FROM and TO can be restored, with RAFTKV_RESTORE=STORE@MOMENT. This " +
        "reads only names and headers: snapshot inspect proves a moment.",
        "--latest skips and reports corrupt files. If TARGET has the backups of several stores, it " +
        "names them and fails: choose one with --store.",
        `${TARGET_HELP} ${DEFAULT_TARGET_HELP}`,
      ],
      examples: [{
        line: "raftkv snapshot list /var/lib/raftkv-backups",
        meaning: "Find the store and the moment to restore",
      }],
      job: "print",
      run: async (invocation, target) =>
        (await import("./snapshot/list.ts")).list(invocation, target),
    }),
    defineCommand({
      name: "remove",
      summary: "Delete the backups and the log of an earlier store",
      usage: "[TARGET]",
      arity: [0, 1],
      flags: [
        { name: "store", value: "ID", summary: "store, as shown by snapshot list or health" },
        { name: "force", summary: "delete them even if no later backup is in TARGET" },
        { name: "yes", summary: "do not ask for confirmation" },
      ],
      details: [
        "A node deletes only the backups of its own store. Run this for each target that has " +
        "backups of an earlier store. ID stands for all histories of a store. ID.lost and " +
        "ID.EPOCH stand for single ones, and keep what another history needs.",
        `${TARGET_HELP} ${DEFAULT_TARGET_HELP}`,
      ],
      examples: [{
        line: "raftkv snapshot remove /var/lib/raftkv-backups --store 5e1f09c3a7d24b68",
        meaning: "Delete the backups from before a restore",
      }],
      run: async (invocation, target) =>
        (await import("./snapshot/remove.ts")).remove(invocation, target),
    }),
    defineCommand({
      name: "inspect",
      summary: "Check that a backup or a moment can be restored",
      usage: "FILE|TARGET",
      arity: [1, 1],
      flags: [MOMENT_FLAG],
      details: [
        "With - as FILE it reads standard input.",
        "With TARGET it loads a backup and replays the log after it, and changes nothing there. " +
        "For a program's own state machine, it checks only the files and their chain.",
        TARGET_HELP,
      ],
      examples: [{
        line: "raftkv snapshot inspect monday.backup",
        meaning: "Check a backup and show its content",
      }],
      job: "check",
      run: async (invocation, path) =>
        (await import("./snapshot/restore.ts")).inspect(invocation, path),
    }),
    defineCommand({
      name: "restore",
      summary: "Create a data directory with a copy of a backup or a moment",
      usage: "FILE|TARGET",
      arity: [1, 1],
      flags: [
        MOMENT_FLAG,
        { name: "data", value: "DIR", summary: "data directory to create; must be empty or new" },
        { name: "id", value: "ID", summary: "id of this member in the new cluster" },
        { name: "cluster", value: "LIST", summary: "all members, as in n1=https://10.0.0.1:8001" },
        {
          name: "cluster-name",
          value: "NAME",
          summary: "a name of your choice for the new cluster; use the same one for all members",
        },
        { name: "token", value: "NAME", summary: "same as --cluster-name" },
        {
          name: "bump-revision",
          value: "N",
          summary: "skip at least N revisions, if the hosts' clocks are wrong",
        },
      ],
      details: [
        "To replace a lost or damaged store, start its members with --restore (RAFTKV_RESTORE) " +
        "instead. This command is for drills and copies: the original may keep running, and " +
        "nothing is written to TARGET. Start the copy without the backup settings of the original.",
        "Run it once for each member of the new cluster, with the same FILE or MOMENT, --cluster and " +
        "--cluster-name, and with the member's own --id and --data. Then start the nodes. The new " +
        "cluster has a new id. Each time that you restore a cluster from the same file again, " +
        "use a new --cluster-name.",
        "The first leader raises the revision to the date in microseconds, so that fencing tokens " +
        "grow across any number of restores.",
        "--data, --id and --cluster default to RAFTKV_DATA, RAFTKV_ID and RAFTKV_CLUSTER.",
        "With - as FILE it reads standard input. Writes after the backup are gone, and tokens " +
        "that were revoked since FILE was saved are valid again.",
        `${TARGET_HELP} The log of a program's own state machine needs --restore.`,
      ],
      examples: [{
        line: "raftkv snapshot restore monday.backup --data /var/lib/raftkv --id n1 " +
          "--cluster n1=https://10.0.0.1:8001,n2=https://10.0.0.2:8001,n3=https://10.0.0.3:8001",
        meaning: "Create the data directory of n1; do the same for n2 and n3 on their hosts",
      }],
      run: async (invocation, path) =>
        (await import("./snapshot/restore.ts")).restore(invocation, path),
    }),
    defineCommand({
      name: "take",
      summary: "Make each node write a snapshot to its own disk",
      details: [
        "Each node also deletes the log before its previous snapshot. --timeout is 30s by default. A " +
        "node finishes a snapshot that it has begun, also after that time.",
      ],
      run: take,
    }),
  ],
};

/** Makes each endpoint write a snapshot. The exit code is 1 unless all of them do. */
async function take(invocation: Invocation): Promise<ExitCode> {
  const nodes = await requestEach(invocation, async (client) => {
    // This request has the short timeout, so that a node that is down is reported soon.
    await client.health();
    return await client.takeSnapshot({ timeoutMs: timeoutMsOf(invocation, { isBulk: true }) });
  });
  const lines = nodes.map((node) =>
    "error" in node
      ? `${node.endpoint}  no snapshot: ${node.error}`
      : `${node.endpoint}  ${node.nodeId} has a snapshot up to entry ${node.snapshotIndex}, ` +
        `${node.sizeBytes} bytes`
  );
  await invocation.output.result({ json: nodes, text: lines.join("\n") });
  return nodes.some((node) => "error" in node) ? EXIT.failed : EXIT.ok;
}
