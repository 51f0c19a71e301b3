/**
 * Numbers, durations and revisions on the command line.
 *
 * @module
 */

import type { FlagValues } from "../command.ts";
import { UsageError } from "../failures.ts";

const UNIT_MS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

/**
 * Parses `500ms`, `1.5s`, `2m`, `8h`, `90d` or a number of seconds into milliseconds; returns null
 * for anything else.
 */
export function parseDurationMs(text: string): number | null {
  const [, amount, unit = "s"] = /^(\d{1,15}(?:\.\d{1,3})?)(ms|s|m|h|d)?$/.exec(text) ?? [];
  if (amount === undefined) return null;
  const durationMs = Number(amount) * (UNIT_MS[unit] ?? NaN);
  return durationMs > 0 ? durationMs : null;
}

/**
 * Returns the duration in a flag; undefined if the flag is not given.
 *
 * @throws {UsageError} if it is not a duration
 */
export function durationMsIn(flags: FlagValues, name: string): number | undefined {
  const text = flags.get(name);
  const durationMs = text === undefined ? undefined : parseDurationMs(text);
  if (durationMs !== null) return durationMs;
  throw new UsageError(
    `Cannot read --${name}: Expected a duration such as 500ms, 5s or 2m: "${text}"`,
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
    `Cannot read ${name}: Expected a duration in whole seconds, such as 30, 5m, 8h or 90d: "${text}"`,
  );
}

/**
 * Returns the duration in a flag as whole seconds; undefined if the flag is not given.
 *
 * @throws as {@linkcode parseSeconds}
 */
export function secondsIn(flags: FlagValues, name: string): number | undefined {
  const text = flags.get(name);
  return text === undefined ? undefined : parseSeconds(text, `--${name}`);
}

/**
 * Parses a whole number of at least `min`.
 *
 * @param name The flag or argument, for the message.
 * @throws {UsageError} if it is anything else
 */
export function parseCount(text: string, name: string, { min = 0 } = {}): number {
  if (/^\d{1,15}$/.test(text) && Number(text) >= min) return Number(text);
  throw new UsageError(`Cannot read ${name}: Expected an integer of at least ${min}: "${text}"`);
}

/**
 * Returns the whole number in a flag; undefined if the flag is not given.
 *
 * @throws {UsageError} if it is not a whole number of at least `min`
 */
export function countIn(flags: FlagValues, name: string, { min = 0 } = {}): number | undefined {
  const text = flags.get(name);
  return text === undefined ? undefined : parseCount(text, `--${name}`, { min });
}

/** Shows milliseconds as seconds with one decimal. */
export function describeSeconds(durationMs: number): string {
  return `${(durationMs / 1_000).toFixed(1)} s`;
}

/** Returns a count with its noun: `1 voter`, `2 voters`, `1 entry`, `3 entries`. */
export function counted(count: number, singular: string, plural: string = `${singular}s`): string {
  return `${count} ${count === 1 ? singular : plural}`;
}
