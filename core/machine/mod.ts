/**
 * The entries and snapshots of a custom state machine.
 *
 * @module
 */

export {
  clusterVersionSetBy,
  decodeMachineEntry,
  encodeMachineEntry,
  isCustomMachineEntry,
  type MachineEntry,
  type SetVersionEntry,
} from "./entry.ts";
export { MachineVersionError, validateDeclaredVersions } from "./machine_versions.ts";
export {
  createMachineSnapshotRestorer,
  encodeMachineSnapshot,
  formatStateHash,
  INITIAL_MACHINE_HEAD,
  isMachineSnapshot,
  MACHINE_MAGIC_LENGTH_BYTES,
  type MachineSnapshot,
  type MachineSnapshotHeader,
} from "./snapshot.ts";
export { readState, UnsavableValueError, writeState } from "./tagged_json.ts";
