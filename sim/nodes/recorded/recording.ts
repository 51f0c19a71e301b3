// A cluster that an earlier release has written, and with which a run can begin. The simulator
// reads no real files, so its caller provides them.

import { loadBackupFrom } from "@raftkv/cli";
import { invariant } from "@raftkv/core";
import { decodeConfiguration } from "@raftkv/core/codec";
import { KvStateMachine } from "@raftkv/core/kv";
import { type Configuration, type Entry, isCorrupt, type NodeId } from "@raftkv/core/raft";
import { openStore, readIdentity } from "@raftkv/storage";
import { MemoryVfs } from "@raftkv/storage/memory";
import type { RecordedLog } from "../checks/raft_history.ts";
import { DATA_DIRECTORY, type Flags } from "../site/machine.ts";
import type { FileCopy } from "../world/drive.ts";

/** The files of a cluster that an earlier release has written. */
export interface RecordedFiles {
  /** The three voters. At least two have the last entry, and one of those has all commands. */
  readonly members: readonly RecordedMember[];
  /** A backup that the same release saved after the last write of a client. */
  readonly backup: Uint8Array;
}

/** A stopped member of a recorded cluster. */
interface RecordedMember {
  /** The settings with which it bootstrapped or joined the cluster. */
  readonly flags: Flags;
  /** The files of its data directory. */
  readonly files: readonly FileCopy[];
}

/** A recorded cluster that a run may choose. */
export interface RecordingSource {
  /** The name by which the report of a run refers to it. */
  readonly name: string;
  /** Returns the files. The run does not change them. */
  read(): Promise<RecordedFiles>;
}

/** A recorded cluster, with what the checks need to know about it. */
export interface Recording extends RecordedLog {
  readonly name: string;
  readonly members: readonly (RecordedMember & { readonly id: NodeId })[];
  /** The last configuration of the log. */
  readonly configuration: Configuration;
  /** The state in the backup, which the old release has computed. */
  readonly state: KvStateMachine;
  /** The index of the last command that `state` contains. */
  readonly stateIndex: number;
}

/** Reads the files of a recorded cluster, and decodes its log and its backup. */
export async function openRecording({ name, read }: RecordingSource): Promise<Recording> {
  const { members, backup } = await read();
  const logs = await Promise.all(members.map(({ files }) => readLog(files)));
  const { base, entries } = logs.toSorted((a, b) =>
    b.entries.at(-1)!.index - a.entries.at(-1)!.index || b.entries.length - a.entries.length
  )[0]!;
  const { machine: state, summary } = await loadBackupFrom(ReadableStream.from([backup]), name);
  invariant(state instanceof KvStateMachine, "A recording holds a key-value store");
  const { last } = summary.header.point;
  return {
    name,
    members: members.map((member, at) => ({ ...member, id: logs[at]!.id })),
    base,
    entries,
    configuration: decodeConfiguration(
      entries.findLast(({ kind }) => kind === "configuration")!.payload,
    ),
    state,
    stateIndex: entries.findLast(({ kind, index }) => kind === "command" && index <= last.index)!
      .index,
  };
}

/** Opens a copy of a data directory, since opening may change the files. */
async function readLog(
  files: readonly FileCopy[],
): Promise<RecordedLog & { readonly id: NodeId }> {
  const vfs = new MemoryVfs();
  for (const file of files) vfs.writeFile(DATA_DIRECTORY, file);
  const identity = (await readIdentity(DATA_DIRECTORY, { vfs }))!;
  const store = await openStore(DATA_DIRECTORY, { ...identity, vfs, logMemoryBytes: Infinity });
  const entries = store.recovered.entries.filter((entry): entry is Entry => !isCorrupt(entry));
  await store.close();
  return { id: identity.nodeId as NodeId, base: store.recovered.base, entries };
}
