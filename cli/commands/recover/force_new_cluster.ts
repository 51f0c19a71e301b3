// `raftkv recover --force-new-cluster`: starts a new cluster from one member.

import type { Invocation } from "../../command.ts";
import { UsageError } from "../../failures.ts";
import { KvStateMachine } from "@raftkv/core/kv";
import { hasName, type Member, type NodeId } from "@raftkv/core/raft";
import { parseNodeId, parseNodeUrl, recoveredMembers } from "@raftkv/server";
import { markIn } from "@raftkv/server/backup-files";
import { writeHadPeers } from "@raftkv/storage";
import { type DirectoryReport, inspectDirectory } from "@raftkv/storage/inspect";
import { recoverAsNewCluster } from "@raftkv/storage/recover";
import { confirm } from "../../terminal/confirm.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { describeDirectoryOwner, describeExpectedStart } from "../wal/dump_lines.ts";
import {
  buildInitialDataFromStorage,
  customMachineFailure,
  type RebuiltClusterData,
} from "./rebuild.ts";
import { countWithNoun } from "../../parse/units.ts";

/** Explains the consequences, asks for confirmation, and recovers. */
export async function forceNewCluster(
  invocation: Invocation<"force-new-cluster" | "yes", "advertise" | "data" | "id">,
): Promise<ExitCode> {
  const settings = parseRecoveryFlags(invocation);
  const { directory } = settings;
  const verifier = () => new KvStateMachine().verifier();
  const found = await inspectDirectory(directory, { verifier });
  if (found.outlook.kind === "refused") throw found.outlook.error;
  const isOfProgram = found.snapshots.some((each) => each.condition === "sound" && !each.isDecoded);
  if (isOfProgram) throw customMachineFailure();
  const id = resolveMemberId(found, settings.id);
  await confirm(invocation, { explanation: describeRecoveryRisks(found), word: id });
  const nowMs = Date.now();
  let rebuilt: RebuiltClusterData | null = null;
  const rescue = await recoverAsNewCluster(directory, {
    nodeId: id,
    verifier,
    rebuild: async (store, before) => {
      // The mark tells a `--restore` that is still set that it has been done.
      const clusterId = crypto.getRandomValues(new Uint8Array(8)).toHex() +
        markIn(before.clusterId).padEnd(16, "0");
      const members = recoveredMembers(store.recovered) ?? [];
      const member = memberWithResolvedUrl({ ...settings, id }, members);
      rebuilt = await buildInitialDataFromStorage(store, { clusterId, member, nowMs });
      // The new log shows no peers, and the survivor may keep `--join` in its settings.
      await writeHadPeers(directory);
      return rebuilt.initialData;
    },
  });
  await printRecoveryResult(invocation, {
    rebuilt: rebuilt!,
    before: rescue.before.clusterId,
    kept: rescue.kept,
  });
  return EXIT.ok;
}

/**
 * Returns the id of the member that owns the directory, if `name` matches that member or is null.
 * Otherwise returns `name`.
 *
 * @throws {UsageError} if `name` is null and the directory has no owner
 */
function resolveMemberId({ identity }: DirectoryReport, name: NodeId | null): NodeId {
  const owner = identity?.nodeId;
  if (owner !== undefined && hasName(owner, name ?? owner)) return owner;
  if (name === null) throw new UsageError("Cannot recover: The directory has no member's data");
  return name;
}

/** Returns the explanation that is shown before the confirmation prompt. */
function describeRecoveryRisks(report: DirectoryReport): string {
  return [
    describeDirectoryOwner(report),
    ...describeExpectedStart(report.outlook),
    "",
    "This member will be the only voter of a new cluster.",
    "Acknowledged writes that this member has not received are lost: those after the end of its log.",
    "Writes in its log that were never acknowledged will take effect.",
    "Never start the other members of the old cluster with their data again: new clients that reach",
    "one fail with different_clusters. Move their data aside, and add new nodes.",
    "If a majority of the members can still start, do not continue: start them instead.",
    "Of several intact members, choose by the last entry: the highest term, and then the highest index.",
    "The old files stay in the directory under other names.",
  ].join("\n");
}

interface RecoveryFlags {
  readonly directory: string;
  readonly id: NodeId | null;
  readonly url: string | null;
}

function parseRecoveryFlags(
  { flags }: Invocation<"force-new-cluster", "advertise" | "data" | "id">,
): RecoveryFlags {
  const directory = flags.get("data");
  const name = flags.get("id");
  const id = name === undefined ? null : parseNodeId(name);
  const advertise = flags.get("advertise");
  const url = advertise === undefined ? null : parseNodeUrl(advertise);
  if (!flags.has("force-new-cluster")) {
    throw new UsageError("Missing --force-new-cluster: It is the only way to recover");
  }
  if (directory === undefined) {
    throw new UsageError("Missing --data: The data directory of the member");
  }
  if (name !== undefined && id === null) {
    throw new UsageError(`Cannot read --id: Expected the id of a member: "${name}"`);
  }
  if (advertise !== undefined && url === null) {
    throw new UsageError(`Cannot read --advertise: Expected a URL: "${advertise}"`);
  }
  return { directory, id, url };
}

/** Returns the member with the URL in its directory, unless `--advertise` gives one. */
function memberWithResolvedUrl(
  { id, url }: RecoveryFlags & { id: NodeId },
  known: readonly Member[],
): Member {
  const address = url ?? known.find((member) => member.id === id)?.url;
  if (address !== undefined) return { id, url: address };
  throw new UsageError("Missing --advertise: The directory does not contain the URL of the member");
}

async function printRecoveryResult(
  { output }: Invocation,
  { rebuilt, before, kept }: {
    readonly rebuilt: RebuiltClusterData;
    readonly before: string;
    readonly kept: readonly string[];
  },
): Promise<void> {
  const { machine, lastRevision, initialData: { identity, entries } } = rebuilt;
  const trace = entries.at(-1)!;
  await output.result({
    json: {
      clusterIdBefore: before,
      ...identity,
      revision: lastRevision,
      lastRevisionKept: lastRevision,
      keys: machine.size,
      trace: { index: trace.index, term: trace.term, timeMs: trace.timeMs },
      kept,
    },
    text: [
      `node ${identity.nodeId} is the only voter of the new cluster ${identity.clusterId}`,
      `${countWithNoun(machine.size, "key")}; recorded in entry ` +
      `${trace.index} of term ${trace.term}`,
      `the last revision kept is ${lastRevision}; later writes may be gone, even acknowledged ones`,
      "keep the other old members stopped until their data is moved aside: new clients that reach " +
      "one fail with different_clusters",
      "old files, which you can delete when you no longer need them:",
      ...kept.map((name) => `  ${name}`),
    ].join("\n"),
  });
}
