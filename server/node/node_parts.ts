// The lifecycle hooks of a node's components, as one ordered list. In each phase (after a cycle,
// drain, stop, close) the node calls them from first to last.

import type { Replica } from "@raftkv/core/replica";

/**
 * The lifecycle hooks of one component of a node. A component defines only the hooks that it needs.
 */
export interface NodePart {
  /**
   * Called after every cycle of the replica, for safety checks and for work that requests wait for.
   */
  readonly onCycle?: (nowMs: number) => void;
  /**
   * The periodic check. It is called every 250 to 750 ms, in every role and also without a leader,
   * and after each cycle that has changed a fact in `NodeStateChangeDetector`, such as the leader or
   * the members.
   */
  readonly review?: (nowMs: number) => void;
  /** Whether `review` is also called after each cycle that has applied entries. */
  readonly readsState?: true;
  /**
   * The first hook of a graceful stop, after any transfer of the leadership: refuses new work that
   * takes several requests to the replica. Returns whether all such work has finished.
   */
  readonly drain?: () => boolean;
  /** Refuses new work, and ends work that only waits. The node may call it more than once. */
  readonly stop?: () => void;
  /** Ends all work and frees its resources. The replica has stopped. */
  readonly close?: () => void | Promise<void>;
}

/** A cycle of the replica that has ended. */
interface FinishedReplicaCycle {
  readonly nowMs: number;
  readonly hasApplied: boolean;
  /** Whether the cycle has changed a fact in `NodeStateChangeDetector`, such as the leader or the members. */
  readonly isChanged: boolean;
}

/**
 * The minimum time between two periodic calls of `NodePart.review`. On an idle node, up to the
 * loop's `TIME_BETWEEN_CYCLES_MS_MAX` is added.
 */
const PERIODIC_REVIEW_INTERVAL_MS = 250;

/** Calls the lifecycle hooks of a node's components in order. */
export class NodePartHookRunner {
  readonly #parts: readonly NodePart[];
  /**
   * The hooks to call after a cycle: `always` after an ordinary one, `applied` after one that has
   * applied entries, and `all` when the periodic check is due.
   */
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
  onCycle({ nowMs, hasApplied, isChanged }: FinishedReplicaCycle): void {
    const { always, applied, all } = this.#calls;
    const isDue = isChanged || nowMs >= this.#reviewAtMs;
    if (isDue) this.#reviewAtMs = nowMs + PERIODIC_REVIEW_INTERVAL_MS;
    for (const call of isDue ? all : hasApplied ? applied : always) call(nowMs);
  }

  /** Drains every part, and returns whether all of them are done. */
  drain(): boolean {
    return this.#parts.map((part) => part.drain?.() ?? true).every((isDone) => isDone);
  }

  /** Stops the parts. The replica still responds to the requests that it has. */
  stop(): void {
    for (const part of this.#parts) part.stop?.();
  }

  /**
   * Stops all parts, which has not happened yet if the node has failed. Then closes them one after
   * another.
   */
  async close(): Promise<void> {
    this.stop();
    for (const part of this.#parts) {
      const closing = part.close?.();
      // Await only real promises, so that parts which close synchronously do so in one step, and no
      // request sees only some of them closed.
      if (closing !== undefined) await closing;
    }
  }
}

/**
 * Detects changes of the facts that a node's components must learn at once: leader, term, members,
 * corruption, disk space, differing contents, cluster version and store id.
 */
export class NodeStateChangeDetector {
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
