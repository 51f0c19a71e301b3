// The interface between a run and its workload. A workload supplies the state machine, the clients
// that send it requests, and the check of their history. The rest of the simulator works with any
// state machine. To simulate your own, implement `WorkloadKind` and pass it to `runSeed`.

import type { Random } from "@raftkv/core";
import type { StateMachine } from "@raftkv/core/replica";
import type { Cluster } from "../cluster/cluster.ts";
import type { Marks } from "../observe/marks.ts";

/** A violation of an invariant. */
export interface Violation {
  /** The rule in positive form, with its number if it has one: "I23 strict serializability". */
  readonly invariant: string;
  /** The details of the violation, as text for a person. */
  readonly evidence: string;
  /** An HTML page that visualizes the violation, if there is one. */
  readonly page?: string;
}

/**
 * The options that a run gives its workload: the cluster, a random generator, the coverage marks,
 * and whether to send large requests or fill the quota.
 */
export interface WorkloadOptions<Result> {
  /** The simulated cluster to which the workload's clients send their requests. */
  readonly world: Cluster<Result>;
  /** A random generator for the workload alone. */
  readonly random: Random;
  /** Counts the coverage marks, the noteworthy situations that the run has reached. */
  readonly marks: Marks;
  /** Whether the clients should send large requests, up to the size limits. Default: false. */
  readonly isHeavy?: boolean;
  /** Whether the nodes' memory quota is so small that the clients fill it. Default: false. */
  readonly isTight?: boolean;
}

/** The simulated clients of one run, and the check of the responses that they received. */
export interface Workload {
  /** Starts the clients. It is called once, before the first fault. */
  begin(): void;
  /**
   * Lets a client act. The run calls it at random times during the faults, and for a while after a
   * majority of the nodes has recovered.
   */
  act(): void;
  /**
   * Stops new requests and retries. It is called once the faults are over and a majority serves.
   */
  settle(): void;
  /** The number of requests that have not ended. It must be 0 once all deadlines have passed. */
  readonly openCount: number;
  /** The number of requests that got a response. A run with hardly any has tested little. */
  readonly answeredCount: number;
  /**
   * Checks the history of the clients, and returns the violations. The run calls it once every
   * request has ended and the members have reached the same state.
   *
   * @param final The state machine of a member that has applied its whole log. It is an object that
   *   {@linkcode WorkloadKind.createMachine} has returned.
   */
  judge(final: StateMachine<unknown>): readonly Violation[];
}

/** Makes the state machines and the clients of a run. */
export interface WorkloadKind<Result> {
  /** The name of the workload. */
  readonly name: string;
  /**
   * The coverage marks that a batch of seeds must reach with this workload, beside `WORLD_MARKS`.
   */
  readonly marks: readonly string[];
  /** The state version that nodes report to their peers. Without it, they send no reports. */
  readonly stateVersion?: number;
  /** Makes the empty state machine of a node that starts. */
  createMachine(): StateMachine<Result>;
  /**
   * Returns facts about a state, as an object for `JSON.stringify`. They must be the same after a
   * snapshot is restored, as must the revision and the state hash.
   */
  summaryOf?(machine: StateMachine<Result>): object;
  /** Makes the clients of one run. */
  create(parts: WorkloadOptions<Result>): Workload;
  /** Returns a new command that any node may propose at any time, to test that writes succeed. */
  probe(): Uint8Array;
}
