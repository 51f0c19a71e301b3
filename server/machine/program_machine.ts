// Runs the functions of a program as a replicated state machine.
//
// Two version numbers matter. The cluster version says which formats of RaftKV all members read, as
// in the store. The version of the machine says which behaviour of `apply` they all have. A leader
// raises both with one command, once every member has reported them. Only the rise to the oldest
// running cluster version waits for no report.
//
// From cluster version 11 on, an `apply` that returns no state is refused, and the state stays. An older
// entry loses the state instead, since all members and releases must agree on its effect. From then on
// only the log holds the state, so the instance neither writes nor accepts a snapshot. The same holds
// once `snapshot` has returned something other than bytes.

import { APPLIED_VERSION, invariant, VERSIONS } from "@raftkv/core";
import { DecodeError, UnknownFormatError } from "@raftkv/core/codec";
import {
  createMachineSnapshotRestorer,
  decodeMachineEntry,
  encodeMachineEntry,
  encodeMachineSnapshot,
  formatStateHash,
  INITIAL_MACHINE_HEAD,
  type MachineEntry,
  type MachineSnapshot,
  type MachineSnapshotHeader,
  MachineVersionError,
  readState,
  type SetVersionEntry,
  UnsavableValueError,
  validateDeclaredVersions,
  writeState,
} from "@raftkv/core/machine";
import { generateStoreId } from "@raftkv/core/kv";
import type { Entry, StoredEntry } from "@raftkv/core/raft";
import type { LeaderTime, StateMachine, StateRestorer } from "@raftkv/core/replica";
import type { ApplyContext, MachineResult, StateMachineDefinition } from "./definition.ts";
import { areStatesEqual } from "./equal_states.ts";
import { mayHavePrivateFields } from "@raftkv/core/api";
import {
  copyResultForCaller,
  decodeResult,
  encodeResult,
  messageOfApplyFailure,
  parseJsonOrThrow,
  resultBytesForStateHash,
} from "./results.ts";
import { copySnapshotBytes, describeStateLosingReturn, maybeSilencePromise } from "./state_loss.ts";

/** A `ProgramMachine` with any types of state, command, result and query. */
export type AnyProgramMachine = ProgramMachine<unknown, unknown, unknown, unknown, unknown>;

/** The instance of a program's state machine on one node. */
export class ProgramMachine<State, Command, Result, Query, Answer>
  implements StateMachine<MachineResult<Result>> {
  /** The versions that the program declares. */
  readonly versions: readonly number[];
  /** Returns whether the node is the only member of its cluster. */
  isSoleMember: () => boolean = () => false;
  readonly #definition: StateMachineDefinition<State, Command, Result, Query, Answer>;
  #head: MachineSnapshotHeader = INITIAL_MACHINE_HEAD;
  #state: State;
  #savedBytes = 0;
  #hasExecuted = false;
  #loss: string | null = null;
  #lastFailure: string | null = null;

  /** @throws {RangeError} if the versions are not valid */
  constructor(definition: StateMachineDefinition<State, Command, Result, Query, Answer>) {
    this.versions = validateDeclaredVersions(definition);
    this.#definition = definition;
    this.#state = definition.initial();
  }

  /** @throws {TypeError} if the machine is an object that a program has implemented itself */
  static from(machine: object): AnyProgramMachine {
    if (#definition in machine) return machine as AnyProgramMachine;
    throw new TypeError("Cannot start a state machine: Make it with defineStateMachine");
  }

  get state(): State {
    return this.#state;
  }

  get revision(): number {
    return this.#head.revision;
  }

  get stateHash(): string {
    return formatStateHash(this.#head);
  }

  /** The version of the machine under which commands are applied. */
  get version(): number {
    return this.#head.version;
  }

  /** The newest version that the program declares. */
  get versionMax(): number {
    return this.versions.at(-1)!;
  }

  get [APPLIED_VERSION](): number {
    return this.#head.clusterVersion;
  }

  /**
   * The random id that tells this store's backups from those of an earlier store; null until a
   * leader has generated it.
   */
  get storeId(): string | null {
    return this.#head.storeId;
  }

  /** The size of the state when it was last saved or restored. */
  get savedBytes(): number {
    return this.#savedBytes;
  }

  /**
   * Describes the first mistake in the program's functions that has lost the state, such as a
   * `snapshot` that returned a string; null if there was none. It is never cleared.
   */
  get loss(): string | null {
    return this.#loss;
  }

  /**
   * Why the state is lost, or why the last attempt to save it failed; null if neither is the case.
   */
  get saveFailure(): string | null {
    return this.#loss ?? this.#lastFailure;
  }

  maintenance({ stateVersion = 0, machineVersion = 0, random }: LeaderTime): Uint8Array | null {
    const head = this.#head;
    const version = Math.max(head.version, machineVersion);
    const isDue = stateVersion > head.clusterVersion || version > head.version ||
      head.storeId === null;
    // A program that lacks the current version must wait until all members report a later one.
    if (!isDue || !this.versions.includes(version) || random === undefined) return null;
    return encodeMachineEntry({
      kind: "set_version",
      clusterVersion: stateVersion,
      version,
      storeId: generateStoreId(random),
    });
  }

  /**
   * Checks the entries that follow the present state, before the node applies any.
   *
   * @throws {MachineVersionError} if one has a version that the program does not declare
   */
  async checkVersionsOf(batches: AsyncIterable<readonly StoredEntry[]>): Promise<void> {
    let { version } = this.#head;
    for await (const entries of batches) {
      for (const entry of entries) {
        if (entry.kind !== "command") continue;
        version = this.#versionAfter(decodeMachineEntry(entry.payload), version);
      }
    }
  }

  /** @throws {MachineVersionError} if the program does not declare the version: the node must stop */
  apply({ kind, index, timeMs, payload }: Entry): MachineResult<Result> {
    invariant(kind === "command", "only commands are applied");
    const entry = decodeMachineEntry(payload);
    const version = this.#versionAfter(entry, this.version);
    const result = entry.kind === "set_version"
      ? this.#setVersion(entry)
      : entry.version < version
      ? SUPERSEDED_VERSION_REFUSAL
      : this.#execute(entry.json, { index, timeMs, version });
    const hashed = resultBytesForStateHash(result, this.#head.clusterVersion);
    const hash = addToHash(addToHash(this.#head.hash, payload), hashed);
    this.#head = { ...this.#head, version, revision: this.revision + 1, hash };
    return copyResultForCaller(result, this.isSoleMember);
  }

  /** Returns a new instance of the same machine, in its initial state. */
  createSibling(): ProgramMachine<State, Command, Result, Query, Answer> {
    return new ProgramMachine(this.#definition);
  }

  /** Raises the revision and clears the store id, so that a restored state starts a new store. */
  bumpRevision(by: number): void {
    this.#head = { ...this.#head, revision: this.revision + by, storeId: null };
  }

  query(query: Query): Answer {
    return this.#definition.query(this.#state, query);
  }

  encodeResult(result: MachineResult<Result>): Uint8Array {
    return encodeResult(result);
  }

  decodeResult(bytes: Uint8Array): MachineResult<Result> {
    return decodeResult(bytes) as MachineResult<Result>;
  }

  /**
   * Returns the present state in slices. It is encoded at once, in case `apply` changes it in
   * place. The iteration throws a `DecodeError` if the state is lost or cannot be saved.
   */
  snapshot(): Iterable<Uint8Array> {
    try {
      return encodeMachineSnapshot(this.#save());
    } catch (error) {
      const reason = this.#noteFailure(error);
      return {
        [Symbol.iterator]: () => {
          throw new DecodeError(reason, 0);
        },
      };
    }
  }

  /**
   * Encodes the current state for a backup. Unlike `snapshot`, it also tries to restore it.
   *
   * @throws {DecodeError} if the state cannot be saved or restored
   */
  backup(): readonly Uint8Array[] {
    try {
      const snapshot = this.#save();
      this.#restore(snapshot);
      return encodeMachineSnapshot(snapshot);
    } catch (error) {
      throw new DecodeError(this.#noteFailure(error), 0);
    }
  }

  /**
   * Tries to encode the state, as a dry run of a snapshot. Returns why that fails, or null if it
   * works.
   */
  whyUnsavable(): string | null {
    try {
      // The program's own `snapshot` function may not be prepared for the initial state.
      if (this.#hasDefaultSnapshot || this.#hasExecuted) this.#save();
      return this.saveFailure;
    } catch (error) {
      return this.#noteFailure(error);
    }
  }

  restorer(): StateRestorer {
    const reader = createMachineSnapshotRestorer((snapshot) => {
      this.#requireDeclared(snapshot.head.version);
      this.#state = this.#restore(snapshot);
      this.#head = snapshot.head;
      this.#savedBytes = snapshot.state.length;
    });
    const finish = () => {
      try {
        reader.finish();
      } catch (error) {
        // Every snapshot of this machine was verified before it was stored, so this one is of
        // another machine.
        const isForeign = error instanceof DecodeError && !(error instanceof UnknownFormatError);
        throw isForeign ? new UnknownFormatError(null) : error;
      }
    };
    return { push: reader.push, finish };
  }

  /**
   * Returns a checker for a snapshot that is to replace the log. It rejects every snapshot once
   * this node has lost its state, because a peer may still have one that an old release saved then.
   */
  verifier(): StateRestorer {
    const reader = this.backupVerifier();
    const finish = () => {
      if (this.#loss !== null) throw new DecodeError(this.#loss, 0);
      reader.finish();
    };
    return { push: reader.push, finish };
  }

  /** Returns a checker that tests only whether the program can restore a snapshot. */
  backupVerifier(): StateRestorer {
    return createMachineSnapshotRestorer((snapshot) => {
      // Accept a snapshot of an undeclared version, which its writer has checked. `restorer` then
      // refuses it with an error that tells the operator what to do.
      if (!this.versions.includes(snapshot.head.version)) return;
      try {
        this.#restore(snapshot);
      } catch (error) {
        throw new DecodeError(`The state machine cannot restore it: ${error}`, 0);
      }
    });
  }

  get #hasDefaultSnapshot(): boolean {
    return this.#definition.snapshot === undefined && this.#definition.restore === undefined;
  }

  /**
   * Returns the version of the machine after an entry. An entry that raises only the cluster version
   * does not depend on the program, so it needs no declared version.
   */
  #versionAfter(entry: MachineEntry, before: number): number {
    const version = Math.max(before, entry.version);
    if (entry.kind === "command" || version > before) this.#requireDeclared(version);
    return version;
  }

  #requireDeclared(version: number): void {
    if (!this.versions.includes(version)) throw new MachineVersionError(version, this.versions);
  }

  #setVersion({ clusterVersion, storeId }: SetVersionEntry): MachineResult<Result> {
    const head = this.#head;
    this.#head = {
      ...head,
      clusterVersion: Math.max(head.clusterVersion, clusterVersion),
      storeId: head.storeId ?? storeId,
    };
    return { kind: "refused", message: "The entry is no command of the program" };
  }

  #execute(json: Uint8Array, context: ApplyContext): MachineResult<Result> {
    let mayHaveChanged = false;
    try {
      const command = parseJsonOrThrow(json) as Command;
      const returned = this.#definition.apply(this.#state, command, context);
      const mistake = describeStateLosingReturn(returned, this.#state);
      if (mistake !== null && this.#head.clusterVersion >= VERSIONS.safeRetries.state) {
        this.#hasExecuted = true;
        const message = `apply returned ${mistake}`;
        return { kind: "refused", message, mayHaveChanged: true, lacksState: true };
      }
      if (returned === undefined || returned === null) return refusalOfNullishReturn(returned);
      const { state, result } = returned;
      // A new state may share its parts with the old one.
      mayHaveChanged = typeof this.#state === "object" && this.#state !== null;
      // Throws for a result that JSON cannot express, before it could stop every node.
      JSON.stringify({ kind: "applied", result });
      if (mistake !== null) {
        this.#noteLoss(`apply returned ${mistake} at log index ${context.index}`);
      }
      this.#state = state;
      this.#hasExecuted = true;
      return { kind: "applied", result };
    } catch (error) {
      // Every node gets the same error from the same command, and must continue.
      const refused = { kind: "refused", message: messageOfApplyFailure(error) } as const;
      return mayHaveChanged ? { ...refused, mayHaveChanged } : refused;
    }
  }

  /** Records that a mistake of the program has lost the state, and returns the reason to report. */
  #noteLoss(mistake: string): string {
    return this.#loss ??= `${mistake}, so only the log holds the state`;
  }

  /** Records why saving the state has failed, and returns the reason to report. */
  #noteFailure(error: unknown): string {
    return this.#lastFailure = this.#loss ?? explainSaveFailure(error);
  }

  #save(): MachineSnapshot {
    if (this.#loss !== null) throw new TypeError(this.#loss);
    const isDefault = this.#hasDefaultSnapshot;
    const state = isDefault ? encoder.encode(writeState(this.#state)) : this.#customSnapshotBytes();
    this.#savedBytes = state.length;
    this.#lastFailure = null;
    return { head: this.#head, state, isDefault };
  }

  #customSnapshotBytes(): Uint8Array {
    const { snapshot, restore } = this.#definition;
    const returned: unknown = snapshot?.(this.#state) ?? null;
    if (returned === null) return this.#jsonBytes();
    // The program may return bytes that `apply` changes while they are written.
    const bytes = copySnapshotBytes(returned);
    if (bytes === null) {
      const what = typeof returned === "string" ? "a string" : "another value";
      throw new TypeError(this.#noteLoss(`snapshot returned ${what} instead of bytes`));
    }
    return restore === undefined ? this.#requireEqual(bytes, SNAPSHOT_AND_RESTORE_ADVICE) : bytes;
  }

  /**
   * Encodes the state as JSON, if the program's `snapshot` function is missing or has returned
   * nothing.
   */
  #jsonBytes(): Uint8Array {
    const bytes = encoder.encode(JSON.stringify(this.#state, refusePrivateFields));
    if (this.#definition.snapshot === undefined) {
      return this.#requireEqual(bytes, SNAPSHOT_AND_RESTORE_ADVICE);
    }
    const hasState = this.#state !== undefined && this.#state !== null;
    return hasState
      ? this.#requireEqual(bytes, "snapshot returned nothing instead of bytes")
      : bytes;
  }

  /**
   * Returns the bytes if restoring them gives an equal state; otherwise throws a `TypeError` with
   * `hint`.
   */
  #requireEqual(bytes: Uint8Array, hint: string): Uint8Array {
    if (areStatesEqual(this.#state, this.#restoreCustomSnapshot(bytes))) return bytes;
    throw new TypeError(`The restored state would differ from the saved one: ${hint}`);
  }

  #restore({ state, isDefault }: MachineSnapshot): State {
    if (isDefault) return readState(decoder.decode(state)) as State;
    if (isDefault === false && this.#hasDefaultSnapshot) {
      throw new TypeError(
        "Cannot restore a snapshot that the program's own function wrote: Keep snapshot and restore",
      );
    }
    return this.#restoreCustomSnapshot(state);
  }

  #restoreCustomSnapshot(bytes: Uint8Array): State {
    const state = (this.#definition.restore ?? parseJsonOrThrow)(bytes);
    if (maybeSilencePromise(state)) {
      throw new TypeError("Cannot restore a snapshot: restore returned a promise");
    }
    return state as State;
  }
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

const SUPERSEDED_VERSION_REFUSAL: MachineResult<never> = {
  kind: "refused",
  message: "A later version of the state machine has begun",
  isSuperseded: true,
};

const SNAPSHOT_AND_RESTORE_ADVICE = "Define both snapshot and restore";

/**
 * The refusal for an `apply` that returned null or undefined before cluster version 11. Before version
 * 7, the message is part of the state hash, so it repeats the exact words of the V8 error that
 * old releases got.
 */
function refusalOfNullishReturn(returned: null | undefined): MachineResult<never> {
  const message =
    `Cannot destructure property 'state' of 'this[#definition].apply(...)' as it is ${returned}.`;
  return { kind: "refused", message };
}

/**
 * A replacer for `JSON.stringify` that throws for an object with private fields. JSON would drop
 * them, and comparing the restored state would not reveal that.
 */
function refusePrivateFields(_name: string, part: unknown): unknown {
  if (typeof part !== "object" || part === null || !mayHavePrivateFields(part)) return part;
  throw new TypeError(
    `JSON lacks the private fields of ${part.constructor.name}: ${SNAPSHOT_AND_RESTORE_ADVICE}`,
  );
}

/** Says why a state cannot be saved, and what helps. */
function explainSaveFailure(error: unknown): string {
  if (!(error instanceof UnsavableValueError)) {
    return `The state cannot be converted to a snapshot and back: ${error}`;
  }
  return `${error.message}, which a snapshot would not restore exactly: Keep plain data in the state, or ` +
    "define snapshot and restore";
}

/** Adds bytes to a 32-bit FNV-1a hash. It detects accidental differences, not forgeries. */
function addToHash(hash: number, bytes: Uint8Array): number {
  let mix = hash;
  for (const byte of bytes) mix = Math.imul(mix ^ byte, 0x0100_0193);
  return mix >>> 0;
}
