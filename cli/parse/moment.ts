/**
 * Points in the history of the store: a revision, or a time that stands for one.
 *
 * @module
 */

import type { Client, ReadOptions } from "@raftkv/client";
import type { FlagValues } from "../command.ts";
import { UsageError } from "../failures.ts";
import { parseCount, parseDurationMs } from "./units.ts";

/** A revision, a time before now, or a time since 1970. */
export type Moment =
  | { readonly revision: number }
  | { readonly agoMs: number }
  | { readonly timeMs: number };

/** A paragraph for the help of commands that take a moment. */
export const MOMENT_HELP: string =
  "WHEN is a revision, a time ago with its unit (90s, 10m, 2h), a time of today (09:30), a " +
  "timestamp (2027-01-04T09:30:00Z), or now. A time without a zone is local.";

/**
 * Parses a moment. A bare number is a revision.
 *
 * @param name The flag or argument, for the message.
 * @throws {UsageError} if it is none
 */
export function parseMoment(text: string, name: string): Moment {
  if (/^\d+$/.test(text)) return { revision: parseCount(text, name, { min: 1 }) };
  if (text === "now") return { agoMs: 0 };
  const agoMs = /[a-z]$/.test(text) ? parseDurationMs(text) : null;
  if (agoMs !== null) return { agoMs: Math.round(agoMs) };
  const timeMs = parseTimeMs(text);
  if (timeMs !== null && timeMs >= 0) return { timeMs };
  const expected = "a revision, a time ago such as 10m, or a time such as 2027-01-04T09:30:00Z";
  throw new UsageError(`Cannot read ${name}: Expected ${expected}: "${text}"`);
}

/** `Date.parse` would guess at other forms, and take February 30. */
function parseTimeMs(text: string): number | null {
  const time = /^\d\d:\d\d/.test(text) ? `${Temporal.Now.plainDateISO()}T${text}` : text;
  try {
    if (/[+Zz-]/.test(time.slice("2027-01-04".length))) {
      return Temporal.Instant.from(time).epochMilliseconds;
    }
    const zone = Temporal.Now.timeZoneId();
    return Temporal.PlainDateTime.from(time).toZonedDateTime(zone).epochMilliseconds;
  } catch {
    return null;
  }
}

/**
 * Returns the moment in a flag; undefined if the flag is not given.
 *
 * @throws {UsageError} if it is none
 */
export function momentIn(flags: FlagValues, name: string): Moment | undefined {
  const text = flags.get(name);
  return text === undefined ? undefined : parseMoment(text, `--${name}`);
}

/** Returns the revision that was current at a moment. */
export async function revisionAt(
  client: Client,
  moment: Moment,
  options: Omit<ReadOptions, "revision"> = {},
): Promise<number> {
  return ("revision" in moment ? moment : await client.revisionAt({ ...moment, ...options }))
    .revision;
}

/** Returns a time in a form that is also a moment. */
export function describeTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
