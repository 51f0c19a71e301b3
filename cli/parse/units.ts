// Numbers, durations and revisions on the command line.

import { parseDuration, UNIT_MS } from "@raftkv/core/duration";
import type { CommonOptionName, FlagValues } from "../command.ts";
import { UsageError } from "../failures.ts";

/** Parses a duration or a number of seconds into milliseconds; returns null for 0 and anything else. */
export function parseDurationMs(text: string): number | null {
  return parseDuration(text, UNIT_MS.second) || null;
}

/**
 * Returns the duration in a flag, in milliseconds; undefined if the flag is not given.
 *
 * @throws {UsageError} if it is not a duration, or is 0
 */
export function parseDurationMsFlag<Name extends string>(
  flags: FlagValues<never, Name>,
  name: NoInfer<Name> | CommonOptionName,
): number | undefined {
  const text = flags.get(name);
  const durationMs = text === undefined ? undefined : parseDurationMs(text);
  if (durationMs !== null) return durationMs;
  throw new UsageError(
    `Cannot read --${name}: Expected a duration such as 500ms, 5s, 1h30m or '90 min': "${text}"`,
  );
}

/**
 * Parses a duration into whole seconds.
 *
 * @param name The flag or argument, for the message.
 * @throws {UsageError} if it is no duration, or has a fraction of a second
 */
export function parseSeconds(text: string, name: string): number {
  const seconds = Math.round(parseDurationMs(text) ?? NaN) / 1_000;
  if (Number.isInteger(seconds) && seconds > 0) return seconds;
  throw new UsageError(
    `Cannot read ${name}: Expected a duration in whole seconds, such as 30, 5m, 1h30m or '90 days': "${text}"`,
  );
}

/**
 * Returns the duration in a flag as whole seconds; undefined if the flag is not given.
 *
 * @throws as {@linkcode parseSeconds}
 */
export function parseSecondsFlag<Name extends string>(
  flags: FlagValues<never, Name>,
  name: NoInfer<Name> | CommonOptionName,
): number | undefined {
  const text = flags.get(name);
  return text === undefined ? undefined : parseSeconds(text, `--${name}`);
}

/**
 * Parses a duration or a number of days into whole days.
 *
 * @param name The flag or argument, for the message.
 * @throws {UsageError} if it is no duration, or has a fraction of a day
 */
export function parseDays(text: string, name: string): number {
  const days = (parseDuration(text, UNIT_MS.day) ?? NaN) / UNIT_MS.day;
  if (Number.isInteger(days) && days > 0) return days;
  throw new UsageError(
    `Cannot read ${name}: Expected a duration in whole days, such as 90, 6w or 2y: "${text}"`,
  );
}

/**
 * Parses a whole number of at least `min`.
 *
 * @param name The flag or argument, for the message.
 * @throws {UsageError} if it is anything else
 */
export function parseCount(text: string, name: string, { min = 0 } = {}): number {
  // After a restore, revisions have 16 digits.
  const count = /^\d+$/.test(text) ? Number(text) : NaN;
  if (Number.isSafeInteger(count) && count >= min) return count;
  throw new UsageError(`Cannot read ${name}: Expected an integer of at least ${min}: "${text}"`);
}

/**
 * Returns the whole number in a flag; undefined if the flag is not given.
 *
 * @throws {UsageError} if it is not a whole number of at least `min`
 */
export function parseCountFlag<Name extends string>(
  flags: FlagValues<never, Name>,
  name: NoInfer<Name> | CommonOptionName,
  { min = 0 } = {},
): number | undefined {
  const text = flags.get(name);
  return text === undefined ? undefined : parseCount(text, `--${name}`, { min });
}

/** Shows milliseconds as seconds with one decimal. */
export function describeMsAsSeconds(durationMs: number): string {
  return `${(durationMs / 1_000).toFixed(1)} s`;
}

/** Returns a count with its noun: `1 voter`, `2 voters`, `1 entry`, `3 entries`. */
export function countWithNoun(
  count: number,
  singular: string,
  plural: string = `${singular}s`,
): string {
  return `${count} ${count === 1 ? singular : plural}`;
}
