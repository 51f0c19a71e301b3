// The clients of a run and the check of their history: the part of a simulation that knows the
// state machine. A user's own machine comes with a workload of its own.

import type { Random } from "@raftkv/core";
import type { StateMachine } from "@raftkv/core/replica";
import type { Cluster } from "../cluster/cluster.ts";
import type { Marks } from "../observe/marks.ts";

/** A broken promise. */
export interface Violation {
  /** The rule in positive form, with its number if it has one: "I23 strict serializability". */
  readonly invariant: string;
  /** Evidence, for a person to follow. */
  readonly evidence: string;
  /** A page to look at that shows it, if there is one. */
  readonly page?: string;
}

/** Options of a workload. */
export interface WorkloadOptions<Result> {
  /** The cluster that its clients use. */
  readonly world: Cluster<Result>;
  /** A source of chance that nothing else draws from. */
  readonly random: Random;
  /** Records the marks that were reached. */
  readonly marks: Marks;
  /** Whether the clients should draw sizes up to the limits. Default: false. */
  readonly isHeavy?: boolean;
  /** Whether the quota is so small that the clients fill it. Default: false. */
  readonly isTight?: boolean;
}

/** The clients of one run. */
export interface Workload {
  /** Starts the clients. It is called once, before the first fault. */
  begin(): void;
  /**
   * Lets a client act. It is called at random times during the faults, and for a while after the
   * core is healed.
   */
  act(): void;
  /**
   * Stops new requests and retries. It is called once the faults are over and a majority serves.
   */
  settle(): void;
  /** Number of requests without an end: none may be left once all deadlines have passed. */
  readonly openCount: number;
  /** Number of answered requests: a run with hardly any says little. */
  readonly answeredCount: number;
  /**
   * Returns the broken promises, once every request has ended and the members agree.
   *
   * @param final The state machine of a member that has applied everything, as the world made it.
   */
  judge(final: StateMachine<unknown>): readonly Violation[];
}

/** Makes the state machines and the clients of a run. */
export interface WorkloadKind<Result> {
  /** Its name, for messages. */
  readonly name: string;
  /** The marks that a batch of seeds with this workload must hit, beside those of the cluster. */
  readonly marks: readonly string[];
  /** The version of the state that nodes report. Without it, they exchange no reports. */
  readonly stateVersion?: number;
  /** Makes the empty state machine of a node that starts. */
  createMachine(): StateMachine<Result>;
  /** Returns facts of a state, as JSON, that a snapshot must keep beside revision and hash. */
  summaryOf?(machine: StateMachine<Result>): object;
  /** Makes the clients of one run. */
  create(parts: WorkloadOptions<Result>): Workload;
  /** A fresh command that any node may propose at any time, to see whether writes are served. */
  probe(): Uint8Array;
}
