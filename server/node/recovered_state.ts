// Checks of the log and snapshot that a node finds in its data directory.

import { decodeConfiguration } from "@raftkv/core/codec";
import {
  type DurableState,
  type Entry,
  isCorrupt,
  isStateLost,
  type Member,
  recoveredConfigurations,
  recoveredCorruptEntries,
  type StoredEntry,
} from "@raftkv/core/raft";
import {
  CorruptLogError,
  DirectoryUnusableError,
  readRecoveredLog,
  type UnchangedStore,
} from "@raftkv/storage";
import type { ReplicatedMachine } from "./replicated_machine.ts";

/** Returns the members of the last configuration in log or snapshot; null if neither has one. */
export function recoveredMembers(recovered: DurableState): readonly Member[] | null {
  const entry = recoveredConfigurations(recovered, recovered.snapshot?.last.index).at(-1);
  if (entry !== undefined) return decodeConfiguration(entry.payload).members;
  return recovered.snapshot?.configuration.members ?? null;
}

/**
 * Returns the commands after the snapshot that the node must know before it has applied them, and the
 * corrupt entries there, which may be such commands.
 */
export async function readEntriesNeededAtStart(
  store: UnchangedStore,
  { isNeededAtStart }: Pick<ReplicatedMachine<unknown>, "isNeededAtStart">,
): Promise<readonly StoredEntry[]> {
  const needed: StoredEntry[] = [];
  if (isNeededAtStart === undefined) return needed;
  for await (const entries of readRecoveredLog(store, store.recovered.snapshot?.last.index)) {
    for (const entry of entries) {
      if (isCorrupt(entry)) needed.push(entry);
      else if (entry.kind === "command" && isNeededAtStart(entry.payload)) {
        // A view would keep all that was read with it in memory.
        needed.push({ ...entry, payload: new Uint8Array(entry.payload) });
      }
    }
  }
  return needed;
}

/**
 * Throws if the node has corrupt data and is the only member, since it would wait for a repair
 * forever.
 *
 * @param members The members in the settings, which are used if neither log nor snapshot names any.
 * @param hasJoined Whether the node has joined a cluster, whose members its settings do not list.
 * @throws {CorruptLogError} if entries or the state are lost and there is no other member
 */
export function checkCorruptionIsRepairable(
  recovered: DurableState,
  { directory, members, hasJoined = false }: {
    readonly directory: string;
    readonly members: readonly Member[];
    readonly hasJoined?: boolean;
  },
): void {
  const [corrupt] = recoveredCorruptEntries(recovered, recovered.snapshot?.last.index);
  if (corrupt === undefined && !isStateLost(recovered)) return;
  const logged = recoveredMembers(recovered);
  if ((logged ?? members).length > 1 || (logged === null && hasJoined)) return;
  const what = corrupt === undefined
    ? "No intact snapshot covers the entries before its log"
    : `Entry ${corrupt.index} of its log is damaged`;
  // The corruption may have destroyed the entries that added other members.
  const remedy = "restore a backup, or replace this member if others have joined it";
  const reason = `${what}, and there is no other member to repair it from: ${remedy}`;
  throw new CorruptLogError({ file: directory, offsetBytes: null, reason });
}

/**
 * Throws if the state machine cannot apply the recovered log.
 *
 * @throws {DirectoryUnusableError} if the log is of another kind of machine
 * @throws the error of `checkLog`
 */
export async function checkMachineCanApplyLog(
  log: UnchangedStore,
  { directory, isForeign, checkLog }: Pick<ReplicatedMachine<unknown>, "isForeign" | "checkLog"> & {
    readonly directory: string;
  },
): Promise<void> {
  const { snapshot, base } = log.recovered;
  const first = await readFirstCommand(log);
  const hasSnapshot = snapshot !== null;
  // A node that has lost its state applies nothing until it has a snapshot.
  if ((hasSnapshot || base.index === 0) && first && isForeign(first, { hasSnapshot })) {
    throw new DirectoryUnusableError(directory, "Its log is of another state machine");
  }
  await checkLog?.(readRecoveredLog(log, snapshot?.last.index));
}

async function readFirstCommand(log: UnchangedStore): Promise<Entry | undefined> {
  for await (const entries of readRecoveredLog(log)) {
    const first = entries.find((entry): entry is Entry => entry.kind === "command");
    if (first !== undefined) return first;
  }
}
