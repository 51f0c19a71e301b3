// The samples of a node as the bars of a chart.

import type { SampleJson } from "@raftkv/core/api";

/** The bars of a chart. Together they cover the five minutes of which a node has samples. */
export const BARS = 30;
const BAR_MS = 10_000;

/** The least top of a scale. Below it, the noise of a quiet cluster would look like load. */
const TOP_MIN = 10;

/**
 * Returns the highest value in each ten seconds, oldest first; null where there is none.
 *
 * @param atMs The time of the samples' response. Bars begin at fixed times, and so keep their height.
 */
export function barsOf(
  samples: readonly SampleJson[],
  { field, atMs }: { readonly field: keyof SampleJson; readonly atMs: number },
): (number | null)[] {
  const bars = new Array<number | null>(BARS).fill(null);
  const first = Math.floor(atMs / BAR_MS) - BARS + 1;
  for (const { ageMs, [field]: value } of samples) {
    const at = Math.floor((atMs - ageMs) / BAR_MS) - first;
    if (value !== null && at >= 0) bars[at] = Math.max(bars[at] ?? 0, value);
  }
  return bars;
}

/** Returns the top of the scale for a peak: 10, 20, 50, 100 and so on. */
export function topOf(peak: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(peak, TOP_MIN)));
  return power * [1, 2, 5, 10].find((step) => step * power >= peak)!;
}
