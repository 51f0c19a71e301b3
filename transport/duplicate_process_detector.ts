// Detects a peer that runs twice, for example because its machine was copied.
//
// Each process has a random id, called its `run`. If an earlier process connects again after a
// later one has appeared, both are running and would vote and acknowledge as one member. The later
// one is refused.

import type { Refusal } from "./handshake_frame.ts";
import type { PeerLink, SharedLinkDependencies } from "./peer_link.ts";

/**
 * Tracks the processes that have dialed with one peer's id, and refuses the later one if two are
 * running at once.
 */
export class DuplicateProcessDetector {
  readonly #link: PeerLink;
  readonly #context: Pick<SharedLinkDependencies, "timers" | "limits">;
  #current: string | null = null;
  /** The ids of the peer's earlier processes, oldest first. */
  #former: readonly string[] = [];
  #barred: string | null = null;
  /**
   * A new process that is refused for now, while this node waits to see whether the current one
   * reconnects.
   */
  #waiting: { readonly run: string; readonly cancel: () => void } | null = null;

  constructor(link: PeerLink, context: Pick<SharedLinkDependencies, "timers" | "limits">) {
    this.#link = link;
    this.#context = context;
  }

  /**
   * Returns the reason to refuse an authenticated process, or null. A new process never takes over
   * an open link, since a copy would acknowledge entries that the original lacks. This node closes
   * the link instead, and gives the process at its other end time to dial again.
   */
  rejectionReason(run: string): Refusal | null {
    if (run === this.#current || this.#former.includes(run)) return null;
    if (run === this.#barred) return "runs_twice";
    if (this.#current !== null && this.#link.isUp) {
      const { timers, limits } = this.#context;
      const cancel = timers.setTimer(
        NEW_PROCESS_HOLD_REDIAL_PERIODS * limits.delayMsMax,
        () => this.stopWaiting(),
      );
      this.#waiting = { run, cancel };
      this.#link.reconnect("Another process has the peer's id");
    }
    return this.#waiting === null ? null : "superseded";
  }

  /**
   * Records the process with which a link is opening. If that is an earlier process, the later one
   * is barred.
   */
  admit(run: string): void {
    if (run === this.#current) this.#barred = this.#waiting?.run ?? this.#barred;
    else if (this.#former.includes(run)) {
      this.#barred = this.#current;
      this.#former = this.#former.filter((each) => each !== run);
    } else if (this.#current !== null) {
      this.#former = [...this.#former, this.#current].slice(-FORMER_PROCESSES_MAX);
    }
    this.#current = run;
    this.stopWaiting();
  }

  /** Stops holding back a new process, and cancels the timer for that. */
  stopWaiting(): void {
    this.#waiting?.cancel();
    this.#waiting = null;
  }
}

/** The most earlier processes to remember. One that is still running reconnects within seconds. */
const FORMER_PROCESSES_MAX = 8;

/** A new process is held back for this many times the longest delay between two dial attempts. */
const NEW_PROCESS_HOLD_REDIAL_PERIODS = 5;
