// The clock and timers of the client as an interface, which tests replace with virtual time.

/** A clock and one-shot timers. */
export interface Timers {
  /** Returns milliseconds since any fixed time; never decreases. */
  nowMs(): number;
  /** Returns milliseconds since 1970; `Date.now` if not given. */
  dateMs?(): number;
  /**
   * Calls back once after `delayMs`, never if infinite, unless the returned function is called
   * before.
   */
  after(delayMs: number, callback: () => void): () => void;
}

/** Returns milliseconds since 1970. */
export function wallClockMsOf(timers: Timers): number {
  return timers.dateMs?.() ?? Date.now();
}

/**
 * False in workerd, where a timer, a socket or a `fetch` ends with the incoming request that has started
 * it. A call must then not wait for the work of another, which may never end.
 */
export function sharesWorkBetweenRequests(): boolean {
  return globalThis.navigator?.userAgent !== "Cloudflare-Workers";
}

/** The clock and timers of the runtime. */
export const systemTimers: Timers = {
  nowMs: () => performance.now(),
  after: (delayMs, callback) => {
    if (delayMs === Infinity) return () => {};
    let timer: ReturnType<typeof setTimeout>;
    const wait = (leftMs: number): void => {
      timer = leftMs > TIMER_MS_MAX
        ? setTimeout(() => wait(leftMs - TIMER_MS_MAX), TIMER_MS_MAX)
        : setTimeout(callback, Math.max(0, leftMs));
    };
    wait(delayMs);
    return () => clearTimeout(timer);
  },
};

/** The longest delay of `setTimeout`, 25 days. All runtimes treat a longer one as 0. */
const TIMER_MS_MAX = 2 ** 31 - 1;
