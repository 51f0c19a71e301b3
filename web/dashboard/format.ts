// Numbers, times and lists in words.

import { inLargestUnit } from "@raftkv/core/api/byte-text";

/** Formats an integer with thousands separators: "1,234". */
export function formatInteger(value: number): string {
  return value.toLocaleString("en");
}

/** Formats a measurement with at most three significant digits and at most two decimals. */
export function formatMeasurement(value: number): string {
  return value.toLocaleString("en", {
    maximumSignificantDigits: 3,
    maximumFractionDigits: 2,
    roundingPriority: "lessPrecision",
  });
}

/** Returns a number with its noun: "1 key", "2 keys". */
export function countWithNoun(count: number, one: string, many = `${one}s`): string {
  return `${formatInteger(count)} ${count === 1 ? one : many}`;
}

/** Formats a duration in the largest unit that it fills at least twice: "90 s", "3 min". */
export function formatDuration(ms: number): string {
  const units = [[86_400_000, "d"], [3_600_000, "h"], [60_000, "min"]] as const;
  const [unitMs, unit] = units.find(([each]) => ms >= 2 * each) ?? [1_000, "s"];
  return `${formatInteger(Math.max(0, Math.round(ms / unitMs)))} ${unit}`;
}

/** Formats a number of bytes in the largest binary unit that it fills, up to GiB: "1.5 KiB". */
export function formatByteSize(bytes: number): string {
  const { size, unit } = inLargestUnit(bytes);
  return `${formatMeasurement(size)} ${unit}`;
}

/** Truncates a text to `length` characters and adds an ellipsis, if it is longer than that. */
export function truncateWithEllipsis(text: string, length: number): string {
  return text.length <= length ? text : `${text.slice(0, length).toWellFormed()}…`;
}

const DATE_AND_TIME_FORMAT = new Intl.DateTimeFormat("en-GB", {
  dateStyle: "medium",
  timeStyle: "medium",
});

/** Formats a time in epoch milliseconds as a date and time in the browser's time zone. */
export function timeText(ms: number): string {
  return DATE_AND_TIME_FORMAT.format(ms);
}

/** Rewrites the times in a node's message, which are in UTC, like the others on the page. */
export function withLocalTimes(message: string): string {
  return message.replace(/\d{4}-\d\d-\d\dT[\d:.]{12}Z/g, (utc) => timeText(Date.parse(utc)));
}
