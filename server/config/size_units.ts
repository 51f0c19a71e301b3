// Sizes in bytes as settings spell them: `65536` or `64KiB`.

/** Each unit is 1,024 times the one before it. A number without a unit counts bytes. */
const UNITS: readonly string[] = ["", "KiB", "MiB", "GiB", "TiB"];

/**
 * Parses a whole number with an optional unit `KiB`, `MiB`, `GiB` or `TiB` into bytes. Returns null if
 * the text has another form, or if the result is not a safe integer.
 */
export function parseSize(text: string): number | null {
  const [, count, unit = ""] = /^(\d+)([KMGT]iB)?$/.exec(text) ?? [];
  const bytes = Number(count) * 1_024 ** UNITS.indexOf(unit);
  return Number.isSafeInteger(bytes) ? bytes : null;
}

/**
 * Formats a positive number of bytes in the largest unit that divides it. 1.5 MiB becomes `1536KiB`,
 * because {@linkcode parseSize} accepts no fractions.
 */
export function formatSize(bytes: number): string {
  const power = UNITS.findLastIndex((_, index) => bytes % 1_024 ** index === 0);
  return `${bytes / 1_024 ** power}${UNITS[power]}`;
}
