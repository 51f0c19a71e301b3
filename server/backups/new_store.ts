// Turns the state of an old store into the start of a new one, for a restore or a recovery. The old
// store may have gone on after that state, so the new one skips ahead in all its numbers: revisions,
// lease ids, and log indexes, which are the ids of sessions. Otherwise it would take the late request of
// an old client for that of a new one.

import { createHash } from "node:crypto";
import { appliedVersionOf } from "@raftkv/core";
import { idAfterRestore, leapOfRestore } from "@raftkv/core/kv";
import { configurationOf, type LogIndex, type LogPosition, type Member } from "@raftkv/core/raft";
import { type StateRestorer, verifiedSlices } from "@raftkv/core/replica";
import type { NodeIdentity } from "@raftkv/storage";
import type { InitialData } from "@raftkv/storage/recover";
import type { RestoreSource } from "../config/restore_setting.ts";

/** A state machine whose state can begin a new store. */
export interface RestorableMachine {
  /** Its revision. */
  readonly revision: number;
  /** Raises the revision and any lease ids, and clears the store id. */
  bumpRevision(by: number, raiseId: (last: number) => number): void;
  /** Encodes the state. */
  snapshot(): Iterable<Uint8Array>;
  /** Returns a checker for an encoded state. */
  verifier(): StateRestorer;
}

/** The member of a new cluster that gets an old state. */
interface NewStore {
  /** The new cluster, and the member. */
  readonly identity: NodeIdentity;
  /** All members of the new cluster. */
  readonly members: readonly Member[];
  /** The last entry of the old state. */
  readonly last: LogPosition;
  /** The date, by which the ids rise; 0 if several hosts must each compute the same state. */
  readonly dateMs: number;
  /** The revisions to skip, if not the usual ones. */
  readonly leap?: number | undefined;
}

/** Changes a machine into the first state of a new store, and returns the data of its directory. */
export function beginNewStore(
  machine: RestorableMachine,
  { identity, members, last, dateMs, leap = leapOfRestore(machine.revision) }: NewStore,
): Omit<InitialData, "sequence" | "entries"> {
  const raiseId = (id: number) => idAfterRestore(id, { dateMs, clusterId: identity.clusterId });
  machine.bumpRevision(leap, raiseId);
  const index = raiseId(last.index) as LogIndex;
  return {
    identity,
    point: { last: { index, term: last.term }, configuration: configurationOf(members) },
    stateVersion: appliedVersionOf(machine),
    slices: verifiedSlices(machine.snapshot(), machine),
  };
}

/**
 * Returns the last 16 digits of the id of each cluster that a value of `--restore` begins: 8 for the
 * store or file, and 8 for the whole value. Each data directory and the name of each backup has the
 * cluster's id, so all of them record the restore without a further file.
 */
export function restoreMarkOf({ name, momentMs }: RestoreSource): string {
  const digestOf = (text: string) => createHash("sha256").update(text).digest("hex").slice(0, 8);
  return digestOf(name) + digestOf(`${name}@${momentMs}`);
}

/** Returns the digits of a cluster id that may be a `restoreMarkOf`. */
export function markIn(clusterId: string): string {
  return clusterId.slice(16);
}
