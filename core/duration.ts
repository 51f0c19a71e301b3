// Parses durations as people write them, for flags, settings and requests.

/**
 * The milliseconds in each unit. A day has 24 hours and a year 365 days. There is no unit for
 * months, since their lengths vary too much.
 */
export const UNIT_MS = {
  millisecond: 1,
  second: 1_000,
  minute: 60_000,
  hour: 3_600_000,
  day: 86_400_000,
  week: 604_800_000,
  year: 31_536_000_000,
} as const;

const ABBREVIATIONS_BY_UNIT: Readonly<Record<keyof typeof UNIT_MS, readonly string[]>> = {
  millisecond: ["ms", "msec", "msecs", "millis"],
  second: ["s", "sec", "secs"],
  minute: ["m", "min", "mins"],
  hour: ["h", "hr", "hrs"],
  day: ["d"],
  week: ["w", "wk", "wks"],
  year: ["y", "yr", "yrs"],
};

const UNIT_MS_BY_SPELLING: ReadonlyMap<string, number> = new Map(
  Object.entries(UNIT_MS).flatMap(([unit, unitMs]) =>
    [unit, `${unit}s`, ...ABBREVIATIONS_BY_UNIT[unit as keyof typeof UNIT_MS]].map((
      name,
    ) => [name, unitMs])
  ),
);

/**
 * Parses a duration such as `500ms`, `1.5h`, `1h30m`, `90 min`, `an hour` or `PT10M` into
 * milliseconds. Returns null for anything else, also for `1h30` and `1M`, which are ambiguous.
 *
 * @param bareUnitMs The unit, in milliseconds, of a number that is given without one. If omitted,
 *   such a number is rejected.
 */
export function parseDuration(given: string, bareUnitMs?: number): number | null {
  const text = given.trim();
  const durationMs = /^\d{1,15}(?:\.\d{1,3})?$/.test(text)
    ? Number(text) * (bareUnitMs ?? NaN)
    : sumDurationPartsMs(isoToPlainDuration(text));
  // 1.1 hours are 3,960,000.0000000005 ms in floating point.
  return durationMs <= Number.MAX_SAFE_INTEGER ? Math.round(durationMs * 1_000) / 1_000 : null;
}

/**
 * Turns `P1DT30M` of ISO 8601 into `1D30m`. Before the `T`, an `M` means months. It stays
 * upper-case, so that `sumDurationPartsMs` rejects it.
 */
function isoToPlainDuration(text: string): string {
  if (!text.startsWith("P")) return text;
  const end = text.includes("T") ? text.indexOf("T") : text.length;
  return text.slice(1, end) + text.slice(end + 1).toLowerCase();
}

/**
 * Adds up amounts such as `1h30m`, in milliseconds. Returns NaN if the text is malformed, or if a
 * unit is not smaller than the one before it.
 */
function sumDurationPartsMs(text: string): number {
  const part = /(\d{1,15}(?:\.\d{1,3})?|\.\d{1,3}|an? ) ?([a-z]{1,12})(?:,? and |, ?| )?/iy;
  let sumMs = 0;
  let lastUnitMs = Infinity;
  do {
    const [, amount = "", name = ""] = part.exec(text) ?? [];
    // To systemd and Grafana, a capital M is a month.
    const unitMs = name === "M" ? undefined : UNIT_MS_BY_SPELLING.get(name.toLowerCase());
    if (unitMs === undefined || unitMs >= lastUnitMs) return NaN;
    sumMs += (/^a/i.test(amount) ? 1 : Number(amount)) * unitMs;
    lastUnitMs = unitMs;
  } while (part.lastIndex < text.length);
  return sumMs;
}
