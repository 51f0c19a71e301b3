// I13: Every snapshot that a node writes can be loaded, and restores the state of which it was
// taken. `runSeed` creates its state machines through this checker, which loads each snapshot into
// a new state machine. The nodes themselves load only the few that a restart or a follower needs.
//
// A violation:
// 1. A state machine accepts a value of the largest allowed size.
// 2. It writes a snapshot with that value.
// 3. Its restorer has a lower limit, and refuses the snapshot.

import { bytesEqual, concatBytes } from "@raftkv/core/bytes";
import type { StateMachine } from "@raftkv/core/replica";
import type { Violation, WorkloadKind } from "./workload.ts";

/**
 * Checks that every snapshot written during a run loads, and restores the state of which it was
 * taken.
 */
export class SnapshotChecker<Result> {
  /**
   * The first violation. It is not thrown, because the node would take that for a failure of its
   * disk.
   */
  violation: Violation | null = null;
  readonly #kind: WorkloadKind<Result>;
  /** The last snapshot that was loaded. Nodes often write the same one. */
  #last: { readonly bytes: Uint8Array; readonly summary: string } | null = null;

  /** Creates a checker for the state machines of this workload. */
  constructor(kind: WorkloadKind<Result>) {
    this.#kind = kind;
  }

  /** Creates a state machine that checks each of its snapshots once the node has read the bytes. */
  createMachine(): StateMachine<Result> {
    const machine = this.#kind.createMachine();
    const snapshot = machine.snapshot.bind(machine);
    machine.snapshot = () => this.#passOn(snapshot(), this.#summaryOf(machine));
    return machine;
  }

  *#passOn(slices: Iterable<Uint8Array>, summary: string): Iterable<Uint8Array> {
    const taken: Uint8Array[] = [];
    const rest = Iterator.from(slices);
    try {
      for (let next = rest.next(); next.done !== true; next = rest.next()) {
        taken.push(next.value);
        yield next.value;
      }
    } finally {
      // A node that detects a problem itself stops reading early, so add the remaining slices.
      this.#onTaken(concatBytes([...taken, ...rest]), summary);
    }
  }

  #onTaken(bytes: Uint8Array, summary: string): void {
    if (this.#last?.summary === summary && bytesEqual(this.#last.bytes, bytes)) return;
    this.#last = { bytes, summary };
    this.violation ??= this.#check(bytes, summary);
  }

  #check(bytes: Uint8Array, summary: string): Violation | null {
    const broken = (rule: string, what: string) => ({
      invariant: `I13 equal states: ${rule}`,
      evidence: `The snapshot of ${bytes.length} bytes of ${summary} ${what}`,
    });
    const copy = this.#kind.createMachine();
    try {
      const restorer = copy.restorer();
      restorer.push(bytes);
      restorer.finish();
    } catch (error) {
      return broken("every snapshot loads", `fails: ${error}`);
    }
    const loaded = this.#summaryOf(copy);
    if (loaded === summary && bytesEqual(concatBytes([...copy.snapshot()]), bytes)) return null;
    const what = loaded === summary ? "gives a state with another snapshot" : `gives ${loaded}`;
    return broken("a snapshot gives the state that it was taken of", what);
  }

  #summaryOf(machine: StateMachine<Result>): string {
    const { revision, stateHash } = machine;
    return JSON.stringify({ revision, stateHash, ...this.#kind.summaryOf?.(machine) });
  }
}
