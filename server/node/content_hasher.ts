// Hashes the contents of a node in slices of the scheduler, for the comparison of the replicas.

import type { ContentHash } from "@raftkv/core/raft";
import type { StorageTask } from "@raftkv/core/replica";
import type { Host, Timer } from "../host/host.ts";

type HashTask = Extract<StorageTask, { kind: "hash_contents" }>;

// All members hash at the same time, so a write may be delayed by a slice on each node that it
// passes. The slices are therefore shorter than the scheduler allows, and a sleep follows each.
const SLICE_MS = 1;
const SLEEP_BETWEEN_SLICES_MS = 2;

/**
 * Hashes the store's contents in the background, one task at a time. Of the tasks that arrive
 * meanwhile, only the last is kept.
 */
export class ContentHasher {
  readonly #host: Pick<Host, "clock" | "scheduler">;
  readonly #nodeId: string;
  readonly #onHashed: (result: ContentHash) => void;
  #current: HashTask | null = null;
  #next: HashTask | null = null;
  #workMs = 0;
  #sleep: Timer | undefined;

  constructor(
    host: Pick<Host, "clock" | "scheduler">,
    options: { readonly nodeId: string; readonly onHashed: (result: ContentHash) => void },
  ) {
    this.#host = host;
    this.#nodeId = options.nodeId;
    this.#onHashed = options.onHashed;
  }

  /** Starts a hash task, or queues it in place of any waiting one if another is running. */
  add(task: HashTask): void {
    this.#next?.steps.view?.[Symbol.dispose]();
    this.#next = task;
    if (this.#current === null) this.#beginNext();
  }

  /** Abandons the tasks. */
  stop(): void {
    for (const task of [this.#current, this.#next]) task?.steps.view?.[Symbol.dispose]();
    this.#current = this.#next = null;
    this.#sleep?.cancel();
  }

  #beginNext(): void {
    this.#current = this.#next;
    this.#next = null;
    this.#workMs = 0;
    if (this.#current !== null) this.#host.scheduler.defer(this.#runSlice);
  }

  readonly #runSlice = (): void => {
    const task = this.#current;
    if (task === null) return;
    const { clock, scheduler } = this.#host;
    const startMs = clock.nowMs();
    const hash = this.#advance(task, startMs + SLICE_MS);
    this.#workMs += clock.nowMs() - startMs;
    const { view } = task.steps;
    if (hash === null) {
      const goOn = () => scheduler.defer(this.#runSlice);
      if (view?.loading) void view.loading.then(goOn);
      else this.#sleep = clock.setTimer(SLEEP_BETWEEN_SLICES_MS, goOn);
      return;
    }
    // A view that the node has ended says nothing about the contents, so the round lacks this hash.
    if (!view?.failure) this.#onHashed({ round: task.round, hash, workMs: this.#workMs });
    this.#beginNext();
  };

  /** Returns the hash, or null if the slice ends or the view misses first. */
  #advance({ steps }: HashTask, endMs: number): string | null {
    try {
      do {
        const step = steps.next();
        if (step.done === true) return step.value;
      } while (this.#host.clock.nowMs() < endMs && !steps.view?.loading);
      return null;
    } catch (error) {
      // Unreadable contents get a unique hash, so that they differ from those of every other node.
      return `unreadable (${this.#nodeId}: ${error instanceof Error ? error.name : "error"})`;
    }
  }
}
