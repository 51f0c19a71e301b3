// The times at which a cron expression is due.

import { Cron } from "croner";

/** The mistakes that the library would accept or not explain. `time` is every field but the two days. */
const MISTAKES: readonly (readonly [fields: "all" | "time" | "day" | "weekday", RegExp, string])[] =
  [
    ["all", /:/, 'Write a time of day as a minute and an hour, such as "30 3 * * *"'],
    ["time", /\?/, 'Write "*" instead of "?", which is only for a day'],
    [
      "day",
      /L-/,
      'Write the possible days instead, such as "27-30", and check the date in the handler',
    ],
    ["weekday", /^L$/, "Write SAT instead of L"],
    [
      "weekday",
      /(?:^|[,+-])\d/,
      "Give the weekday by a name such as MON, since Deno.cron and cron number the days differently",
    ],
  ];

/** The due times of a schedule, in milliseconds since 1970. */
export class DueTimes {
  /** The expression and the time zone, in a form that does not depend on spaces or letter case. */
  readonly text: string;
  readonly #cron: Cron;
  readonly #zone: string;
  /** The expression in UTC, if it names fixed times of day, which a change of the clocks may skip. */
  readonly #wallCron: Cron | null;

  /** @throws {TypeError} if the expression or the time zone is invalid, or the schedule is never due */
  constructor(expression: string, timeZone: string) {
    const fields = String(expression).trim().toUpperCase().split(/\s+/);
    const invalid = (reason: string, cause?: unknown) =>
      new TypeError(`Invalid schedule ${JSON.stringify(expression)}: ${reason}`, { cause });
    if (![5, 6].includes(fields.length) && !/^@[A-Z]+$/.test(fields.join(" "))) {
      throw invalid(
        'Expected a text of five fields, such as "0 3 * * MON", or six with the seconds first',
      );
    }
    const [day = "", month = "", weekday = ""] = fields.length === 1 ? [] : fields.slice(-3);
    const timeOfDay = fields.slice(0, -3).join(" ");
    const texts = { all: fields.join(" "), time: `${timeOfDay} ${month}`, day, weekday };
    const mistake = MISTAKES.find(([field, pattern]) => pattern.test(texts[field]));
    if (mistake !== undefined) throw invalid(mistake[2]);
    try {
      this.#zone = new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone;
      // Otherwise "30 2,14 * * *" would be skipped in spring, and run twice in autumn.
      this.#cron = new Cron(expression, { timezone: this.#zone, fixedTimeRule: "no-wildcard" });
    } catch (cause) {
      const reason = (cause as Error).message.replace(/^CronPattern: /, "");
      const remedy = reason.startsWith("From value is larger")
        ? '. Write a range that wraps around as two, such as "22-23,0-2" or "FRI-SAT,SUN-MON"'
        : "";
      throw invalid(reason + remedy, cause);
    }
    this.#wallCron = /[*/]/.test(timeOfDay) ? null : new Cron(expression, { timezone: "UTC" });
    if (this.nextAfter(Date.now()) === Infinity) throw invalid("It is never due");
    this.text = `${fields.join(" ")} ${timeZone}`;
  }

  /** Returns the first due time after a time. */
  nextAfter(timeMs: number): number {
    const nextMs = this.#cron.nextRun(new Date(timeMs))?.getTime() ?? Infinity;
    return Math.min(nextMs, this.#changeThatSkipsNextMs(timeMs));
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

  /**
   * Returns the change of the clocks that skips the next time of day, or else Infinity. The library
   * drops such a run if the change reaches midnight, as in Greenland.
   */
  #changeThatSkipsNextMs(timeMs: number): number {
    if (this.#wallCron === null) return Infinity;
    const at = (ms: number, zone: string) =>
      Temporal.Instant.fromEpochMilliseconds(Math.floor(ms)).toZonedDateTimeISO(zone);
    const wallMs = timeMs + at(timeMs, this.#zone).offsetNanoseconds / 1e6;
    const next = this.#wallCron.nextRun(new Date(wallMs));
    if (next === null) return Infinity;
    const wall = at(next.getTime(), "UTC").toPlainDateTime();
    const later = wall.toZonedDateTime(this.#zone);
    if (later.toPlainDateTime().equals(wall)) return Infinity;
    return later.add({ milliseconds: 1 }).getTimeZoneTransition("previous")!.epochMilliseconds;
  }
}
