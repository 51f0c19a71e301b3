// The times at which a cron expression is due.

import { Cron } from "croner";

/** The due times of a schedule, in milliseconds since 1970. */
export class DueTimes {
  /** The expression and the time zone, in a form that does not depend on spaces or letter case. */
  readonly text: string;
  readonly #cron: Cron;

  /** @throws {TypeError} if the expression or the time zone is invalid, or the schedule is never due */
  constructor(expression: string, timeZone: string) {
    const fields = String(expression).trim().toUpperCase().split(/\s+/);
    const invalid = (reason: string, cause?: unknown) =>
      new TypeError(`Invalid schedule ${JSON.stringify(expression)}: ${reason}`, { cause });
    if (![5, 6].includes(fields.length) && !/^@[A-Z]+$/.test(fields.join(" "))) {
      throw invalid('Expected five fields, such as "0 3 * * MON", or six with the seconds first');
    }
    if (/(?:^|[,+-])\d/.test(fields.at(-1)!)) {
      throw invalid(
        "Give the weekday by a name such as MON, since Deno.cron and cron number the days differently",
      );
    }
    try {
      const zone = new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone;
      // Otherwise "30 2,14 * * *" would be skipped in spring, and run twice in autumn.
      this.#cron = new Cron(expression, { timezone: zone, fixedTimeRule: "no-wildcard" });
    } catch (cause) {
      throw invalid((cause as Error).message.replace(/^CronPattern: /, ""), cause);
    }
    if (this.nextAfter(0) === Infinity) throw invalid("It is never due");
    this.text = `${fields.join(" ")} ${timeZone}`;
  }

  /** Returns the first due time after a time. */
  nextAfter(timeMs: number): number {
    return this.#cron.nextRun(new Date(timeMs))?.getTime() ?? Infinity;
  }

  /** Returns the last due time after `afterMs` and up to `throughMs`; null if there is none. */
  latestIn(afterMs: number, throughMs: number): number | null {
    let latestMs = this.nextAfter(afterMs);
    if (latestMs > throughMs) return null;
    // A bisection, since an outage may have missed millions. No time is due after `endMs`.
    for (let endMs = throughMs; this.nextAfter(latestMs) <= endMs;) {
      const middleMs = Math.floor((latestMs + endMs) / 2);
      const nextMs = this.nextAfter(middleMs);
      if (nextMs <= endMs) latestMs = nextMs;
      else endMs = middleMs;
    }
    return latestMs;
  }
}
