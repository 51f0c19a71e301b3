// Classes of faults, and the phase of a run in which they happen.

import type { Random } from "@raftkv/core";
import type { NodeId } from "@raftkv/core/raft";
import { logUniform, randomExponentialMs } from "../clock/chance.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { SimulatedNode } from "../cluster/node.ts";
import type { Marks } from "../observe/marks.ts";

/** Cluster as faults see it. It is typed for any state machine: faults do not look inside. */
// deno-lint-ignore no-explicit-any -- a cluster's type is invariant in its answers: unknown fits none
export type World = Cluster<any>;

/** A class of faults, in one run on or off as a whole. */
export interface FaultClass {
  /** Its name, as `--without` takes it. */
  readonly name: string;
  /** Description for `--help`, in a few words. */
  readonly what: string;
  /** Lets it happen from now on until the phase is over, and draws its rate. */
  begin(phase: FaultPhase): void;
}

/** State that all faults of one run share. */
export interface FaultState {
  /** Whether nothing may begin any more. */
  isOver: boolean;
  /** Voters whose removal was requested and not answered yet. */
  readonly leaving: Set<NodeId>;
  /** Nodes whose disk was made to fail or was damaged: they may end by themselves. */
  readonly harmed: Set<NodeId>;
  /** Nodes whose disk was damaged or set back and may turn out to be lost. */
  readonly doubtful: Set<NodeId>;
  /** Nodes whose disk was set back: they may end by themselves. */
  readonly setBack: Set<NodeId>;
}

/** The time of faults in one run. */
export class FaultPhase {
  /** Cluster in which the faults happen. */
  readonly world: World;
  /** The random generator of this class of faults. Nothing else draws from it. */
  readonly random: Random;
  /** Records the marks that were reached. */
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

  /** Any node that was ever started. */
  anyNode(): SimulatedNode<unknown> {
    return this.oneOf(this.world.nodes.filter(({ id }) => this.world.hasStarted(id)));
  }

  /** Any node that runs, or null. */
  anyUp(): SimulatedNode<unknown> | null {
    return this.oneOf<SimulatedNode<unknown> | undefined>(
      this.world.nodes.filter(({ isUp }) => isUp),
    ) ?? null;
  }

  /** Notes a fault in the trace. */
  note(what: string): void {
    this.world.trace.note(`* ${what}`);
  }

  /** Does something later, unless the phase is over by then. */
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
