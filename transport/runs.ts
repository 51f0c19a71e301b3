// Detects a peer that runs twice, for example because its machine was copied.
//
// Each process has a random id, its run. If an earlier run connects again after a later one has
// appeared, both are running and would vote and acknowledge as one member. The later one is refused.

import type { Refusal } from "./handshake_frame.ts";
import type { LinkContext, PeerLink } from "./peer_link.ts";

/** The processes that have dialled as one peer. */
export class Runs {
  readonly #link: PeerLink;
  readonly #context: Pick<LinkContext, "timers" | "limits">;
  #current: string | null = null;
  /** The earlier runs, the oldest first. */
  #former: readonly string[] = [];
  #barred: string | null = null;
  /** A new run that waits whether the current one connects again. */
  #waiting: { readonly run: string; readonly cancel: () => void } | null = null;

  constructor(link: PeerLink, context: Pick<LinkContext, "timers" | "limits">) {
    this.#link = link;
    this.#context = context;
  }

  /**
   * Returns the reason to refuse a run that has proven its identity, or null. A new run never takes
   * over an open link: a copy would acknowledge entries that the original lacks. This node closes the
   * link instead, and gives the process at its other end time to dial again.
   *
   * @param run Null from a release that sends none.
   */
  objectionTo(run: string | null): Refusal | null {
    if (run === null || run === this.#current || this.#former.includes(run)) return null;
    if (run === this.#barred) return "runs_twice";
    if (this.#current !== null && this.#link.isUp) {
      const { timers, limits } = this.#context;
      const cancel = timers.setTimer(REDIALS * limits.delayMsMax, () => this.stopWaiting());
      this.#waiting = { run, cancel };
      this.#link.reconnect("Another process has the peer's id");
    }
    return this.#waiting === null ? null : "superseded";
  }

  /** Records a run whose link opens. */
  admit(run: string | null): void {
    if (run === null) return;
    if (run === this.#current) this.#barred = this.#waiting?.run ?? this.#barred;
    else if (this.#former.includes(run)) {
      this.#barred = this.#current;
      this.#former = this.#former.filter((each) => each !== run);
    } else if (this.#current !== null) {
      this.#former = [...this.#former, this.#current].slice(-FORMER_MAX);
    }
    this.#current = run;
    this.stopWaiting();
  }

  /** Ends the wait of a new run, and its timer. */
  stopWaiting(): void {
    this.#waiting?.cancel();
    this.#waiting = null;
  }
}

/** Most earlier runs to remember. One that still runs connects again within seconds. */
const FORMER_MAX = 8;

/** A new run waits for so many of the longest pauses between two attempts. */
const REDIALS = 5;
