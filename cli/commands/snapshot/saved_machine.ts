// The state of a program's own machine in a backup. Only the program can decode it, so the command
// line reads its header and copies the rest unchanged.

import { APPLIED_VERSION } from "@raftkv/core";
import { concatBytes } from "@raftkv/core/bytes";
import {
  createMachineSnapshotRestorer,
  encodeMachineSnapshot,
  formatStateHash,
  isMachineSnapshot,
  MACHINE_MAGIC_LENGTH_BYTES,
  type MachineSnapshot,
} from "@raftkv/core/machine";
import type { StateRestorer } from "@raftkv/core/replica";

/**
 * The undecoded state of a program's own state machine, from a backup. It has those methods of
 * `KvStateMachine` that a restore needs.
 */
export class OpaqueMachineState {
  #snapshot: MachineSnapshot;

  constructor(snapshot: MachineSnapshot) {
    this.#snapshot = snapshot;
  }

  get revision(): number {
    return this.#snapshot.head.revision;
  }

  /** The cluster version. */
  get version(): number {
    return this.#snapshot.head.clusterVersion;
  }

  get [APPLIED_VERSION](): number {
    return this.version;
  }

  get machineVersion(): number {
    return this.#snapshot.head.version;
  }

  get stateHash(): string {
    return formatStateHash(this.#snapshot.head);
  }

  get storeId(): string | null {
    return this.#snapshot.head.storeId;
  }

  /** Raises the revision and clears the store id, so that this state starts a new store. */
  bumpRevision(by: number): void {
    const { head } = this.#snapshot;
    const revision = head.revision + by;
    this.#snapshot = { ...this.#snapshot, head: { ...head, revision, storeId: null } };
  }

  snapshot(): Iterable<Uint8Array> {
    return encodeMachineSnapshot(this.#snapshot);
  }

  verifier(): StateRestorer {
    return createMachineSnapshotRestorer(() => {});
  }
}

/**
 * Returns a restorer that passes a snapshot on to `store`. If the first bytes show a program's own
 * state machine instead, it reads that and calls `onMachine`.
 */
export function storeOrCustomMachineRestorer(
  store: StateRestorer,
  onMachine: (machine: OpaqueMachineState) => void = () => {},
): StateRestorer {
  let start: Uint8Array = new Uint8Array();
  let chosen: StateRestorer | null = null;
  const choose = () => {
    chosen = isMachineSnapshot(start)
      ? createMachineSnapshotRestorer((snapshot) => onMachine(new OpaqueMachineState(snapshot)))
      : store;
    chosen.push(start);
    return chosen;
  };
  return {
    push(slice) {
      if (chosen !== null) return chosen.push(slice);
      start = concatBytes([start, slice]);
      if (start.length >= MACHINE_MAGIC_LENGTH_BYTES) choose();
    },
    finish: () => (chosen ?? choose()).finish(),
  };
}
