// Numbers, times and lists in words.

/** Groups the digits of an integer. */
export function grouped(value: number): string {
  return value.toLocaleString("en");
}

/** Rounds a measurement to three digits. */
export function rounded(value: number): string {
  return value.toLocaleString("en", {
    maximumSignificantDigits: 3,
    maximumFractionDigits: 2,
    roundingPriority: "lessPrecision",
  });
}

/** Returns a number with its noun: "1 key", "2 keys". */
export function counted(count: number, one: string, many = `${one}s`): string {
  return `${grouped(count)} ${count === 1 ? one : many}`;
}

/** Returns a duration in the largest unit of which it has at least two. */
export function duration(ms: number): string {
  const units = [[86_400_000, "d"], [3_600_000, "h"], [60_000, "min"]] as const;
  const [unitMs, unit] = units.find(([each]) => ms >= 2 * each) ?? [1_000, "s"];
  return `${grouped(Math.max(0, Math.round(ms / unitMs)))} ${unit}`;
}

/** Joins names with commas and "and". */
export function listed(names: readonly string[]): string {
  return new Intl.ListFormat("en-GB").format(names);
}

/** Returns a number of bytes in the largest binary unit of which it has at least one. */
export function size(bytes: number): string {
  const power = [3, 2, 1].find((each) => bytes >= 1_024 ** each) ?? 0;
  return `${rounded(bytes / 1_024 ** power)} ${["B", "KiB", "MiB", "GiB"][power]}`;
}

/** Returns the beginning of a text that is longer than `length`, and an ellipsis. */
export function shortened(text: string, length: number): string {
  return text.length <= length ? text : `${text.slice(0, length).toWellFormed()}…`;
}
