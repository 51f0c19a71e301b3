// The parts of a node as one ordered list. Each phase of the node's life calls them from first to last.

import type { Replica } from "@raftkv/core/replica";

/** The hooks of one part. It defines only those of the phases that concern it. */
export interface NodePart {
  /** Called after every cycle of the replica, for checks of safety and work that requests wait for. */
  readonly onCycle?: (nowMs: number) => void;
  /**
   * Called after a cycle that has changed the node's `Standing`. For housekeeping, it is also
   * called every 250 to 750 ms, in every role and without a leader.
   */
  readonly review?: (nowMs: number) => void;
  /** Whether `review` also follows each cycle that has applied entries. */
  readonly readsState?: true;
  /** Refuses further work that needs several requests to the replica. Returns whether none is left. */
  readonly drain?: () => boolean;
  /** Refuses new work, and ends work that only waits. The node may call it more than once. */
  readonly stop?: () => void;
  /** Ends all work and frees its resources. The replica has stopped. */
  readonly close?: () => void | Promise<void>;
}

/** A cycle of the replica that has ended. */
export interface Cycle {
  readonly nowMs: number;
  readonly hasApplied: boolean;
  /** Whether it has changed the node's standing. */
  readonly isChanged: boolean;
}

/** The shortest time between two reviews that only time causes. The loop's `IDLE_MS_MAX` adds to it. */
const REVIEW_MS = 250;

/** Runs the phases. */
export class NodeParts {
  readonly #parts: readonly NodePart[];
  /** The calls after a cycle, in the order of the parts. */
  readonly #calls: Record<"always" | "applied" | "all", readonly ((nowMs: number) => void)[]>;
  #reviewAtMs = -Infinity;

  constructor(parts: readonly NodePart[]) {
    const callsWith = (isReviewed: (part: NodePart) => boolean) =>
      parts.flatMap((part) => [part.onCycle, isReviewed(part) ? part.review : undefined])
        .filter((call) => call !== undefined);
    this.#parts = parts;
    this.#calls = {
      always: callsWith(() => false),
      applied: callsWith(({ readsState }) => readsState === true),
      all: callsWith(() => true),
    };
  }

  /** Calls the parts after a cycle. */
  onCycle({ nowMs, hasApplied, isChanged }: Cycle): void {
    const { always, applied, all } = this.#calls;
    const isDue = isChanged || nowMs >= this.#reviewAtMs;
    if (isDue) this.#reviewAtMs = nowMs + REVIEW_MS;
    for (const call of isDue ? all : hasApplied ? applied : always) call(nowMs);
  }

  /** Drains every part, and returns whether all of them are done. */
  drain(): boolean {
    return this.#parts.map((part) => part.drain?.() ?? true).every((isDone) => isDone);
  }

  /** Stops the parts. The replica still answers the requests that it has. */
  stop(): void {
    for (const part of this.#parts) part.stop?.();
  }

  /**
   * Stops all parts, since a node that fails has not done so. Then closes each after the one before it
   * has finished.
   */
  async close(): Promise<void> {
    this.stop();
    for (const part of this.#parts) {
      const closing = part.close?.();
      // Parts that close at once do so together: no request sees only some of them closed.
      if (closing !== undefined) await closing;
    }
  }
}

/** The facts of a node that rarely change, and that its parts must learn in the cycle of a change. */
export class Standing {
  #facts: readonly unknown[] = [];

  /** Reads the facts, and returns whether any differs from the last call. */
  maybeUpdate(
    replica: Replica<unknown>,
    state: { readonly clusterVersion: number; readonly storeId: string | null },
  ): boolean {
    const before = this.#facts;
    this.#facts = [
      replica.leaderId,
      replica.term,
      replica.configuration,
      replica.configurationIndex,
      replica.isConfigurationCommitted,
      replica.damage.isWhole,
      replica.isShortOfRoom,
      replica.contents.difference?.sides.join(" "),
      state.clusterVersion,
      state.storeId,
    ];
    return this.#facts.some((fact, at) => fact !== before[at]);
  }
}
