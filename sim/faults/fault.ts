// The interface between a run and its faults. A fault class is one kind of fault, such as crashes
// or dropped messages. A run begins with a fault phase, in which it injects the classes that its
// plan names, and then heals the cluster. Each class gets its own `FaultPhase` object, with which
// it draws random numbers and schedules its faults.

import type { Random } from "@raftkv/core";
import type { NodeId } from "@raftkv/core/raft";
import { logUniform, randomExponentialMs } from "../clock/chance.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { SimulatedNode } from "../cluster/node.ts";
import type { Marks } from "../observe/marks.ts";

/** The cluster under test. Its state machine may be of any type, since faults never inspect it. */
// deno-lint-ignore no-explicit-any -- Cluster is invariant in Result, so unknown would not fit
export type World = Cluster<any>;

/** One kind of fault. A run either enables or disables the whole class. */
export interface FaultClass {
  /** Its name, as `--without` takes it. */
  readonly name: string;
  /** Description for `--help`, in a few words. */
  readonly what: string;
  /** Schedules faults of this class until the phase is over, at a rate that it draws at random. */
  begin(phase: FaultPhase): void;
}

/** State that all faults of one run share. */
export interface FaultState {
  /** Whether the fault phase is over, so that no new fault may begin. */
  isOver: boolean;
  /** Voters whose removal was requested and not answered yet. */
  readonly leaving: Set<NodeId>;
  /** Nodes whose disk a fault has made fail or has damaged. They may halt with a disk error. */
  readonly harmed: Set<NodeId>;
  /** Nodes whose disk was damaged or rolled back. The fault budget counts their disks as lost. */
  readonly doubtful: Set<NodeId>;
  /** Nodes whose disk was rolled back to an older copy. They may halt with `LogSetBackError`. */
  readonly setBack: Set<NodeId>;
}

/** The means by which one fault class acts on the cluster during the fault phase of a run. */
export class FaultPhase {
  /** Cluster in which the faults happen. */
  readonly world: World;
  /** The random generator of this class of faults. Nothing else draws from it. */
  readonly random: Random;
  /** Counts the coverage marks, the noteworthy situations that the run has reached. */
  readonly marks: Marks;
  /** State that all faults share. */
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

  /** Returns a number between two bounds. Each order of magnitude is equally likely. */
  between(least: number, most: number): number {
    return logUniform(this.random, { least, most });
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
