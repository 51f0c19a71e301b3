// Slows nodes down with SIGSTOP and SIGCONT, which unlike a cgroup take no privilege.

import { runningMsOf } from "./linux.ts";

const CHECK_EVERY_MS = 5;
/** The most that an idle process may save up. Linux reports its time in steps of 10 ms. */
const CREDIT_MS_MAX = 20;

interface Account {
  /** The time for which it may still run. It is stopped while this is negative. */
  creditMs: number;
  runningMs: number;
}

/** Holds processes, with all their threads, to a share of one core each. */
export class Throttle implements Disposable {
  readonly #share: number;
  readonly #accounts = new Map<number, Account>();
  readonly #timer = setInterval(() => this.#check(), CHECK_EVERY_MS);
  #checkedMs = performance.now();

  constructor(percent: number) {
    this.#share = percent / 100;
  }

  /** Limits a process from now on. */
  hold(pid: number): void {
    this.#accounts.set(pid, { creditMs: 0, runningMs: runningMsOf(pid) ?? 0 });
  }

  /** Lets a process run freely. */
  release(pid: number): void {
    if (this.#accounts.delete(pid)) signal(pid, "SIGCONT");
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    for (const pid of this.#accounts.keys()) this.release(pid);
  }

  #check(): void {
    const nowMs = performance.now();
    const earnedMs = this.#share * (nowMs - this.#checkedMs);
    this.#checkedMs = nowMs;
    for (const [pid, account] of this.#accounts) {
      const runningMs = runningMsOf(pid);
      if (runningMs === null) {
        // Another process may get its id.
        this.#accounts.delete(pid);
        continue;
      }
      const wasStopped = account.creditMs < 0;
      const spentMs = runningMs - account.runningMs;
      account.creditMs = Math.min(CREDIT_MS_MAX, account.creditMs + earnedMs - spentMs);
      account.runningMs = runningMs;
      const mustStop = account.creditMs < 0;
      if (mustStop !== wasStopped) signal(pid, mustStop ? "SIGSTOP" : "SIGCONT");
    }
  }
}

function signal(pid: number, name: Deno.Signal): void {
  try {
    Deno.kill(pid, name);
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
}
