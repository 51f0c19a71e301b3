// The parts of a node as one ordered list. Each phase of the node's life calls them from first to last.

/** The duties of one part. It has only those of the phases that concern it. */
export interface NodePart {
  /** Follows a turn of the replica, which has taken its inputs and may have applied entries. */
  readonly onTurn?: (nowMs: number) => void;
  /** Refuses further work that needs several requests to the replica. Returns whether none is left. */
  readonly drain?: () => boolean;
  /** Refuses new work, and ends work that only waits. The node may call it more than once. */
  readonly stop?: () => void;
  /** Ends all work and frees its resources. The replica has stopped. */
  readonly close?: () => void | Promise<void>;
}

/** Runs the phases. */
export class NodeParts {
  readonly #parts: readonly NodePart[];

  constructor(parts: readonly NodePart[]) {
    this.#parts = parts;
  }

  /** Lets the parts follow a turn. */
  onTurn(nowMs: number): void {
    for (const part of this.#parts) part.onTurn?.(nowMs);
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
