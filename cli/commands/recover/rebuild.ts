// Builds the initial data of a new cluster from the data of one member.

import { LIMITS, type Storage } from "@raftkv/core";
import { encodeConfiguration } from "@raftkv/core/codec";
import { isCustomMachineEntry } from "@raftkv/core/machine";
import { KvStateMachine } from "@raftkv/core/kv";
import {
  type DurableState,
  type Entry,
  indexAfter,
  isCorrupt,
  isStateLost,
  type LogPosition,
  type Member,
  recoveredCorruptEntries,
  type SnapshotMeta,
  termAfter,
} from "@raftkv/core/raft";
import { beginNewStore } from "@raftkv/server/backup-files";
import { readRecoveredLog } from "@raftkv/storage";
import type { InitialData } from "@raftkv/storage/recover";
import { EXIT } from "../../exit_code.ts";
import { CommandFailure } from "../../failures.ts";

/** The initial data of the new cluster. */
export interface RebuiltClusterData {
  /** The snapshot and log with which the new data directory is created. */
  readonly initialData: Omit<InitialData, "sequence">;
  /** The state machine with the recovered keys. */
  readonly machine: KvStateMachine;
  /** The last revision of the old cluster that the recovered state includes. */
  readonly lastRevision: number;
}

/**
 * Builds the initial data of a new single-member cluster from one member's storage. It treats all
 * log entries as committed. Some of them may never have been acknowledged, but without them
 * acknowledged writes could be lost.
 */
export async function buildInitialDataFromStorage(
  store: Storage,
  { clusterId, member, nowMs }: {
    readonly clusterId: string;
    readonly member: Member;
    readonly nowMs: number;
  },
): Promise<RebuiltClusterData> {
  const { snapshot, base, hardState } = store.recovered;
  checkNoCorruption(store.recovered);
  for await (const entries of readRecoveredLog(store)) {
    if (entries.some(isCustomMachineEntry)) throw customMachineFailure();
  }
  const machine = new KvStateMachine();
  if (snapshot !== null) await loadSnapshotIntoMachine(machine, { store, snapshot });
  let last = snapshot?.last ?? base;
  for await (const entries of readRecoveredLog(store, last.index)) {
    for (const entry of entries) {
      if (isCorrupt(entry)) throw damageFailure(describeDamagedEntry(entry));
      if (entry.kind === "command") machine.apply(entry);
      last = entry;
    }
  }
  const lastRevision = machine.revision;
  const { index, term } = last;
  if (index === 0) {
    const message = "Cannot recover from this member: Its log is empty";
    throw new CommandFailure(message, { code: "empty_log" });
  }
  const identity = { clusterId, nodeId: member.id };
  const initial = beginNewStore(machine, {
    identity,
    members: [member],
    last: { index, term },
    dateMs: nowMs,
  });
  const { point } = initial;
  const trace: Entry = {
    index: indexAfter(point.last.index),
    term: termAfter(hardState.term),
    kind: "configuration",
    timeMs: nowMs,
    payload: encodeConfiguration(point.configuration),
  };
  return { machine, lastRevision, initialData: { ...initial, entries: [trace] } };
}

/**
 * Returns the error for a directory that holds a program's own state machine, whose log only that
 * program can apply.
 */
export function customMachineFailure(): CommandFailure {
  return new CommandFailure(
    "Cannot recover the state machine of a program: Start the program on this directory, save a " +
      "backup with raftkv snapshot save --stale, and restore that",
    { code: "not_a_store" },
  );
}

/**
 * Throws if the state needs a log entry or a snapshot that is corrupt, because no other member is
 * left to send it.
 */
function checkNoCorruption(recovered: DurableState): void {
  const [lost] = recoveredCorruptEntries(recovered, recovered.snapshot?.last.index);
  if (lost !== undefined) throw damageFailure(describeDamagedEntry(lost));
  if (!isStateLost(recovered)) return;
  throw damageFailure(
    `It has no intact snapshot up to its log, which begins after entry ${recovered.base.index}`,
  );
}

function describeDamagedEntry({ index }: LogPosition): string {
  return `Entry ${index} is damaged, and later entries depend on it`;
}

function damageFailure(what: string): CommandFailure {
  const options = { code: "damaged", exitCode: EXIT.damaged };
  return new CommandFailure(`Cannot recover from this member: ${what}`, options);
}

async function loadSnapshotIntoMachine(
  machine: KvStateMachine,
  { store, snapshot }: { readonly store: Storage; readonly snapshot: SnapshotMeta },
): Promise<void> {
  const restorer = machine.restorer();
  for (let offset = 0; offset < snapshot.sizeBytes;) {
    const slice = await store.readSnapshot(snapshot.last.index, offset, LIMITS.snapshotChunkBytes);
    if (slice === null || slice.length === 0) break;
    restorer.push(slice);
    offset += slice.length;
  }
  restorer.finish();
}
