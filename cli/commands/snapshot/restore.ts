// `raftkv snapshot inspect`, which summarizes a backup, and `raftkv snapshot restore`, which turns
// it into the data directory of a member of a new cluster.

import { parseClusterList, parseNodeId, variableOf } from "@raftkv/server";
import type { Invocation } from "../../command.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { UsageError } from "../../failures.ts";
import {
  describeBackup,
  jsonOfBackup,
  loadBackup,
  type LoadedBackup,
  STALE_BACKUP_WARNING,
} from "./backup_file.ts";
import { restoreBackup } from "./new_cluster.ts";
import { REVISION_LEAP } from "@raftkv/core/kv";
import { OpaqueMachineState } from "./saved_machine.ts";
import { countWithNoun, parseCountFlag } from "../../parse/units.ts";

type RestoreFlagName = "data" | "id" | "cluster" | "cluster-name" | "token" | "bump-revision";

/** The largest `--bump-revision`. It leaves most of the safe integers for writes and later restores. */
const REVISION_BUMP_MAX = 1e14;

/** Reads a backup as a node would, and says what is in it. */
export async function inspect({ output, context }: Invocation, path: string): Promise<ExitCode> {
  const { summary, machine } = await loadBackup(context, path);
  const content = summarizeBackupState(machine);
  const { stateHash, version: clusterVersion, storeId } = machine;
  await output.result({
    json: { ...jsonOfBackup(summary), ...content.json, stateHash, clusterVersion, storeId },
    text: [
      ...describeBackup(path, summary),
      `${content.text}, state hash ${stateHash}`,
      `cluster version ${clusterVersion}`,
      ...storeId === null ? [] : [`store ${storeId}`],
    ].join("\n"),
  });
  return EXIT.ok;
}

/** Runs `raftkv snapshot restore`, which creates the data directory of one member from a backup. */
export async function restore(
  invocation: Invocation<never, RestoreFlagName>,
  path: string,
): Promise<ExitCode> {
  const { output } = invocation;
  const settings = parseRestoreFlags(invocation);
  const { id, members, directory } = settings;
  const backup = await loadBackup(invocation.context, path);
  const { summary, machine } = backup;
  const warnings = dataLossWarnings(backup);
  const { header } = summary;
  const { clusterId, meta } = await restoreBackup(backup, { ...settings, dateMs: Date.now() });
  const { index } = meta.last;
  const content = summarizeBackupState(machine);
  const ids = members.map((member) => member.id).join(", ");
  await output.result({
    json: {
      data: directory,
      clusterId,
      nodeId: id,
      members,
      firstIndex: index + 1,
      revision: machine.revision,
      ...content.json,
      stateDigest: meta.digest,
      backupRevision: header.revision,
      takenAtMs: header.takenAtMs,
      warnings,
    },
    text: `restored ${content.text} at revision ${machine.revision} into ${directory}\n` +
      `as node ${id} of the new cluster ${clusterId} (${ids}); its log continues at ${index + 1}`,
  });
  for (const warning of warnings) await output.note(warning);
  return EXIT.ok;
}

/** Summarizes a backup's state: the number of keys, or the version of a program's own state machine. */
function summarizeBackupState(
  machine: LoadedBackup["machine"],
): { readonly json: object; readonly text: string } {
  if (!(machine instanceof OpaqueMachineState)) {
    return { json: { keys: machine.size }, text: countWithNoun(machine.size, "key") };
  }
  const { machineVersion } = machine;
  return {
    json: { machineVersion },
    text: `version ${machineVersion} of a program's state machine`,
  };
}

/** Returns warnings about what a cluster loses by going back to this backup. */
function dataLossWarnings({ summary: { header }, machine }: LoadedBackup): readonly string[] {
  const takenAt = new Date(header.takenAtMs).toISOString();
  return [
    `the last revision kept is ${header.revision}, as of ${takenAt}; later writes may be gone`,
    ...header.isStale ? [`the backup is ${STALE_BACKUP_WARNING}`] : [],
    ...!(machine instanceof OpaqueMachineState) && machine.auth.isUsed
      ? [
        "tokens and roles are those of that time: tokens revoked since are valid again, and " +
        "newer ones are gone; check raftkv token list",
      ]
      : [],
  ];
}

function parseRestoreFlags(
  { flags, context }: Invocation<never, RestoreFlagName>,
) {
  const setting = (name: RestoreFlagName) => flags.get(name) ?? context.env(variableOf(name));
  const directory = setting("data");
  const id = parseNodeId(setting("id") ?? "");
  const list = setting("cluster");
  const members = list === undefined ? null : parseClusterList(list);
  if (directory === undefined) throw new UsageError("Missing --data: Where to restore to");
  if (id === null) throw new UsageError("Missing --id: Which member this will be");
  if (members === null) {
    const expected = "Expected the members of the new cluster, as in n1=http://10.0.0.1:8001";
    throw new UsageError(`Cannot read --cluster: ${expected}`);
  }
  if (!members.some((member) => member.id === id)) {
    throw new UsageError(`Cannot use --cluster: The list does not include this node: "${id}"`);
  }
  const leap = parseCountFlag(flags, "bump-revision", { min: REVISION_LEAP });
  if (leap !== undefined && leap > REVISION_BUMP_MAX) {
    throw new UsageError(`Cannot use --bump-revision: It is above ${REVISION_BUMP_MAX}`);
  }
  const token = flags.get("cluster-name") ?? flags.get("token") ?? "";
  return { directory, id, members, token, leap };
}
