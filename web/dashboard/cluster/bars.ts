// The samples of a node as the bars of a chart.

import type { SampleJson } from "@raftkv/core/api";

/**
 * The number of bars in a chart. Together they cover the five minutes for which a node keeps samples.
 */
export const BARS_PER_CHART = 30;
const BAR_MS = 10_000;

/**
 * The lowest upper end of a chart's y axis. With less, the noise of an idle cluster would look like
 * load.
 */
const AXIS_TOP_MIN = 10;

/**
 * Returns the highest value in each ten seconds, oldest first; null where there is none.
 *
 * @param options `atMs` is when the samples arrived. Bars are aligned to the clock, so a finished bar
 * keeps its height from one poll to the next.
 */
export function peakValuePerBar(
  samples: readonly SampleJson[],
  { field, atMs }: { readonly field: keyof SampleJson; readonly atMs: number },
): (number | null)[] {
  const bars = new Array<number | null>(BARS_PER_CHART).fill(null);
  const first = Math.floor(atMs / BAR_MS) - BARS_PER_CHART + 1;
  for (const { ageMs, [field]: value } of samples) {
    const at = Math.floor((atMs - ageMs) / BAR_MS) - first;
    if (value !== null && at >= 0) bars[at] = Math.max(bars[at] ?? 0, value);
  }
  return bars;
}

/** Returns the upper end of the y axis for the highest value `peak`: 10, 20, 50, 100 and so on. */
export function axisTopOf(peak: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(peak, AXIS_TOP_MIN)));
  return power * [1, 2, 5, 10].find((step) => step * power >= peak)!;
}
