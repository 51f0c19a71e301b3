// How much the time of a command grows from one size to the next.

/** The larger size divided by the smaller one, and so the growth of a linear time. */
export const SIZE_FACTOR = 10;

/** The greatest growth that passes. It leaves room for sorting, caches and noise. */
export const GROWTH_MAX = 13;

/** A shorter time counts as this one, since the starts of two processes may differ by as much. */
const WORK_MS_MIN = 100;

/** A number of keys so small that the time of a command is its fixed cost. */
export const FEW_KEYS = 10;

/** The milliseconds of CPU time of each command of a scenario, by its name. */
export type Times = ReadonlyMap<string, number>;

/** The times of one command at both sizes, without its fixed cost. */
interface Growth {
  readonly name: string;
  readonly smallMs: number;
  readonly largeMs: number;
  readonly growth: number;
}

/** Returns the growth of each command of a scenario. `fixed` has its times for `FEW_KEYS`. */
export function compareSizes(
  { fixed, small, large }: Readonly<Record<"fixed" | "small" | "large", Times>>,
): Growth[] {
  return [...fixed].map(([name, fixedMs]) => {
    const workMsOf = (times: Times) => Math.max(0, Math.round(times.get(name)! - fixedMs));
    const [smallMs, largeMs] = [workMsOf(small), workMsOf(large)];
    return { name, smallMs, largeMs, growth: largeMs / Math.max(smallMs, WORK_MS_MIN) };
  });
}
