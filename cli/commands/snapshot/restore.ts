// `raftkv snapshot inspect`, which summarizes a backup or a moment of a target, and `raftkv snapshot
// restore`, which turns it into the data directory of a member of a new cluster.

import { parseClusterList, parseNodeId, variableOf } from "@raftkv/server";
import type { Invocation } from "../../command.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { CommandFailure, UsageError } from "../../failures.ts";
import {
  describeBackup,
  isTarget,
  jsonOfBackup,
  loadBackup,
  type LoadedBackup,
  type LoadedState,
  STALE_BACKUP_WARNING,
} from "./backup_file.ts";
import { restoreBackup } from "./new_cluster.ts";
import { replayMoment } from "./replay_moment.ts";
import { REVISION_LEAP } from "@raftkv/core/kv";
import { OpaqueMachineState } from "./saved_machine.ts";
import { countWithNoun, parseCountFlag } from "../../parse/units.ts";

type RestoreFlagName = "data" | "id" | "cluster" | "cluster-name" | "token" | "bump-revision";

/** The largest `--bump-revision`. It leaves most of the safe integers for writes and later restores. */
const REVISION_BUMP_MAX = 1e14;

/** Reads a backup as a node would, and says what is in it. */
export async function inspect(
  invocation: Invocation<never, "store">,
  path: string,
): Promise<ExitCode> {
  if (await namesTarget(invocation, path)) return await inspectMoment(invocation, path);
  const { output, context } = invocation;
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

/** Proves that a moment of a target can be restored, and says what the store held then. */
async function inspectMoment(
  invocation: Invocation<never, "store">,
  location: string,
): Promise<ExitCode> {
  const { store, machine, last, timeMs, entries, isBehind, warnings } = await replayMoment(
    invocation,
    location,
  );
  const moment = new Date(timeMs).toISOString();
  const content = summarizeBackupState(machine);
  const { revision, stateHash, version: clusterVersion, storeId } = machine;
  const state = isBehind ? {} : { revision, ...content.json, stateHash, clusterVersion };
  const checked = machine instanceof OpaqueMachineState ? "chain" : "replay";
  await invocation.output.result({
    json: { store, storeId, moment, last, entries, checked, ...state, warnings },
    text: [
      `${store}@${moment}: sound, a backup and ${countWithNoun(entries, "entry", "entries")}`,
      `${isBehind ? "" : `revision ${revision}, `}entry ${last.index} of term ${last.term}`,
      ...isBehind ? [] : [`${content.text}, state hash ${stateHash}`],
      ...checked === "chain"
        ? ["checked only the files and their chain: only the program can replay its commands"]
        : [],
    ].join("\n"),
  });
  for (const warning of warnings) await invocation.output.note(warning);
  return EXIT.ok;
}

async function namesTarget({ flags }: Invocation<never, "store">, path: string): Promise<boolean> {
  if (await isTarget(path)) return true;
  if (flags.get("store") === undefined) return false;
  throw new UsageError(`Cannot use --store: "${path}" is neither a directory nor a bucket`);
}

/** Runs `raftkv snapshot restore`, which creates the data directory of one member from a backup. */
export async function restore(
  invocation: Invocation<never, RestoreFlagName | "store">,
  path: string,
): Promise<ExitCode> {
  const { output } = invocation;
  const settings = parseRestoreFlags(invocation);
  const { id, members, directory } = settings;
  const state = await namesTarget(invocation, path)
    ? await loadMoment(invocation, { location: path, isAlone: members.length === 1 })
    : withDataLossWarnings(await loadBackup(invocation.context, path));
  // The first leader raises the revision again, so no client sees the one that is written here.
  const { machine, machine: { revision }, timeMs, warnings } = state;
  const { clusterId, meta } = await restoreBackup(state, { ...settings, dateMs: Date.now() });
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
      revision,
      ...content.json,
      stateDigest: meta.digest,
      backupRevision: revision,
      takenAtMs: timeMs,
      warnings,
    },
    text: `restored ${content.text} of revision ${revision} into ${directory}\n` +
      `as node ${id} of the new cluster ${clusterId} (${ids}); its log continues at ${index + 1}`,
  });
  for (const warning of warnings) await output.note(warning);
  return EXIT.ok;
}

/** A state to restore, with its date and what the operator should know about it. */
interface ChosenState extends LoadedState {
  readonly timeMs: number;
  readonly warnings: readonly string[];
}

async function loadMoment(
  invocation: Invocation<never, "store">,
  { location, isAlone }: { readonly location: string; readonly isAlone: boolean },
): Promise<ChosenState> {
  const state = await replayMoment(invocation, location);
  const choice = `${state.store}@${new Date(state.timeMs).toISOString()}`;
  if (state.isBehind) {
    throw new CommandFailure(
      `Cannot restore ${choice}: Only the program can replay the log of its state machine; start ` +
        "it with --restore (RAFTKV_RESTORE), or name a file from raftkv snapshot list",
      { code: "not_a_store" },
    );
  }
  const warnings = [
    ...state.warnings,
    `this is a copy of ${choice}; start it without the backup settings of the original`,
    ...isAlone ? [] : [`restore the other members with --store ${choice}, to get the same cluster`],
  ];
  return { ...state, warnings };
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

/** Adds warnings about what a cluster loses by going back to this backup. */
function withDataLossWarnings(backup: LoadedBackup): ChosenState {
  const { summary: { header }, machine } = backup;
  const takenAt = new Date(header.takenAtMs).toISOString();
  const warnings = [
    `the last revision kept is ${header.revision}, as of ${takenAt}; later writes may be gone`,
    ...header.isStale ? [`the backup is ${STALE_BACKUP_WARNING}`] : [],
    ...!(machine instanceof OpaqueMachineState) && machine.auth.isUsed
      ? [
        "tokens and roles are those of that time: tokens revoked since are valid again, and " +
        "newer ones are gone; check raftkv token list",
      ]
      : [],
  ];
  return { ...backup, timeMs: header.takenAtMs, warnings };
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
    const expected = "Expected the members of the new cluster, as in n1=https://10.0.0.1:8001";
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
