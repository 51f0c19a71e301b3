// The interface between a run and its faults. A fault class is one kind of fault, such as crashes
// or dropped messages. A run begins with a fault phase, in which it injects the classes that its
// plan names, and then heals the cluster. Each class gets its own `FaultPhase` object, with which
// it draws random numbers and schedules its faults.

import type { Random } from "@raftkv/core";
import type { NodeId } from "@raftkv/core/raft";
import { randomExponentialMs, randomLogUniform } from "../clock/chance.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { SimulatedNode } from "../cluster/node.ts";
import type { Marks } from "../observe/marks.ts";

/**
 * The simulated cluster on which faults act. Its state machine may be of any type, since faults
 * never inspect it.
 */
// deno-lint-ignore no-explicit-any -- Cluster is invariant in Result, so unknown would not fit
export type World = Cluster<any>;

/** One kind of fault. A run either enables or disables the whole class. */
export interface FaultClass {
  /**
   * The name of the fault class, as it appears in a run's plan and in the simulator's `--without`
   * flag.
   */
  readonly name: string;
  /** A description of the fault in a few words, for the simulator's `--help`. */
  readonly what: string;
  /** Schedules faults of this class until the phase is over, at a rate that it draws at random. */
  begin(phase: FaultPhase): void;
}

/** State that all faults of one run share. */
export interface FaultState {
  /** Whether the fault phase is over, so that no new fault may begin. */
  isOver: boolean;
  /** The members whose removal or replacement was requested, while that request has not ended. */
  readonly leaving: Set<NodeId>;
  /**
   * The nodes whose disk a fault has corrupted, or has set up to fail with an I/O error. They may
   * halt with a disk error without failing the run.
   */
  readonly harmed: Set<NodeId>;
  /**
   * The nodes whose disk was corrupted or rolled back. Faults count these disks as lost when they
   * check that a majority of intact disks remains.
   */
  readonly doubtful: Set<NodeId>;
  /** Nodes whose disk was rolled back to an older copy. They may halt with `LogSetBackError`. */
  readonly setBack: Set<NodeId>;
}

/**
 * What one fault class uses to act on the cluster while a run injects faults: the cluster itself, a
 * random generator, and timers that stop firing once the fault phase is over.
 */
export class FaultPhase {
  /** The simulated cluster on which the faults act. */
  readonly world: World;
  /** The random generator of this class of faults. Nothing else draws from it. */
  readonly random: Random;
  /** Counts the coverage marks, the noteworthy situations that the run has reached. */
  readonly marks: Marks;
  /** The state that all fault classes of the run share, such as whether the fault phase is over. */
  readonly state: FaultState;

  /** Creates the phase of one class of faults. All classes of a run share `state`. */
  constructor(options: {
    readonly world: World;
    readonly random: Random;
    readonly marks: Marks;
    readonly state: FaultState;
  }) {
    this.world = options.world;
    this.random = options.random;
    this.marks = options.marks;
    this.state = options.state;
  }

  /** Returns a random number between two bounds. Each order of magnitude is equally likely. */
  between(least: number, most: number): number {
    return randomLogUniform(this.random, { least, most });
  }

  /** Returns a random one of the choices. */
  oneOf<T>(choices: readonly T[]): T {
    return choices[Math.floor(this.random() * choices.length)] as T;
  }

  /** Returns a random one of the nodes that were ever started. It may be down. */
  anyNode(): SimulatedNode<unknown> {
    return this.oneOf(this.world.nodes.filter(({ id }) => this.world.hasStarted(id)));
  }

  /** Returns a random running node, or null if all are down. */
  anyUp(): SimulatedNode<unknown> | null {
    return this.oneOf<SimulatedNode<unknown> | undefined>(
      this.world.nodes.filter(({ isUp }) => isUp),
    ) ?? null;
  }

  /** Notes a fault in the trace. */
  note(what: string): void {
    this.world.trace.note(`* ${what}`);
  }

  /** Runs `work` in `delayMs`, unless the phase is over by then. */
  after(delayMs: number, work: () => void): void {
    this.world.queue.after(delayMs, () => {
      if (!this.state.isOver) work();
    });
  }

  /** Calls `happen` at random times, on average once in `meanMs`. */
  every(meanMs: number, happen: () => void): void {
    this.after(randomExponentialMs(this.random, meanMs), () => {
      happen();
      this.every(meanMs, happen);
    });
  }
}
