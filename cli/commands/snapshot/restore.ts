/**
 * `raftkv snapshot inspect` and `raftkv snapshot restore`: a backup looked at, and made into the
 * data directory of a member of a new cluster.
 *
 * @module
 */

import { KvStateMachine } from "@raftkv/core/kv";
import { verifiedSlices } from "@raftkv/core/replica";
import { parseClusterList, parseNodeId } from "@raftkv/server";
import type { BackupSummary } from "@raftkv/storage/backup";
import { createDataDirectory } from "@raftkv/storage/create";
import type { Invocation } from "../../command.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { UsageError } from "../../failures.ts";
import { describeBackup, jsonOfBackup, readBackup, stateOf } from "./backup_file.ts";
import { newClusterId, newPoint, REVISION_LEAP } from "./new_cluster.ts";
import { counted } from "../../parse/units.ts";

/** Reads a backup as a node would, and says what is in it. */
export async function inspect({ output }: Invocation, path: string): Promise<ExitCode> {
  const { summary, machine } = await loadBackup(path);
  const { size: keys, stateHash } = machine;
  await output.result({
    json: { ...jsonOfBackup(summary), keys, stateHash },
    text: [...describeBackup(path, summary), `${counted(keys, "key")}, state hash ${stateHash}`]
      .join("\n"),
  });
  return EXIT.ok;
}

/** Makes the data directory of one member. */
export async function restore(invocation: Invocation, path: string): Promise<ExitCode> {
  const { output } = invocation;
  const { id, members, directory, token } = settingsOf(invocation);
  const { summary, machine } = await loadBackup(path);
  const { digest, header } = summary;
  const clusterId = await newClusterId({ digest, members, token });
  const identity = { clusterId, nodeId: id };
  const point = newPoint(header.point, members);
  machine.bumpRevision(REVISION_LEAP);
  const meta = await createDataDirectory(directory, {
    identity,
    point,
    stateVersion: machine.version,
    slices: verifiedSlices(machine.snapshot(), machine),
  });
  const { index } = meta.last;
  const ids = members.map((member) => member.id).join(", ");
  await output.result({
    json: {
      data: directory,
      clusterId,
      nodeId: id,
      members,
      firstIndex: index + 1,
      revision: machine.revision,
      keys: machine.size,
      stateDigest: meta.digest,
    },
    text:
      `restored ${
        counted(machine.size, "key")
      } at revision ${machine.revision} into ${directory}\n` +
      `as node ${id} of the new cluster ${clusterId} (${ids}); its log continues at ${index + 1}`,
  });
  return EXIT.ok;
}

/** Digest and state: only a file that a node can load is a backup. */
async function loadBackup(
  path: string,
): Promise<{ readonly summary: BackupSummary; readonly machine: KvStateMachine }> {
  const summary = await readBackup(path);
  const machine = new KvStateMachine();
  const restorer = machine.restorer();
  // Read twice: where the digest does not match, what the state machine says of it is noise.
  for await (const slice of stateOf(path)) restorer.push(slice);
  restorer.finish();
  return { summary, machine };
}

function settingsOf({ flags }: Invocation) {
  const directory = flags.get("data");
  const id = parseNodeId(flags.get("id") ?? "");
  const list = flags.get("cluster");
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
  return { directory, id, members, token: flags.get("cluster-name") ?? flags.get("token") ?? "" };
}
