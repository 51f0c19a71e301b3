// Paces steps that are mostly short, but may be long or come by the thousand, such as building the
// responses to reads. They run at once while they use less than half of the thread's time. Beyond
// that they wait for the scheduler.

import { WORK_BETWEEN_POLLS_MS } from "../scheduler.ts";
import type { Host } from "../host/host.ts";

/**
 * Runs short steps at once until they take half of the thread's time, and then defers them to the
 * scheduler. Each client's steps keep their order, and waiting clients are served round-robin.
 */
export class ThreadTimePacer {
  readonly #host: Host;
  readonly #waiting = new Map<object, (() => void)[]>();
  /**
   * The time by which the steps that ran at once will have been matched by an equally long idle
   * time. If it is too far ahead, further steps are deferred.
   */
  #idleDueUntilMs = -Infinity;

  constructor(host: Host) {
    this.#host = host;
  }

  /**
   * Runs a step now or later. Steps with the same `client` keep their order; a step without one is
   * unordered.
   */
  run(step: () => void, client: object = step): void {
    const { clock } = this.#host;
    const startMs = clock.nowMs();
    const mustWait = this.#idleDueUntilMs > startMs + WORK_BETWEEN_POLLS_MS ||
      (this.#waiting.size > 0 && this.#waiting.has(client));
    if (mustWait) return this.#defer(step, client);
    step();
    this.#idleDueUntilMs = Math.max(this.#idleDueUntilMs, startMs) + 2 * (clock.nowMs() - startMs);
  }

  #defer(step: () => void, client: object): void {
    const steps = this.#waiting.get(client) ?? [];
    steps.push(step);
    if (this.#waiting.has(client)) return;
    this.#waiting.set(client, steps);
    const { scheduler } = this.#host;
    const slice = () => {
      do steps.shift()!(); while (steps.length > 0 && !scheduler.isSpent);
      if (steps.length > 0) scheduler.defer(slice);
      else this.#waiting.delete(client);
    };
    scheduler.defer(slice);
  }
}
