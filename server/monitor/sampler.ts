// Rates and latencies of the last minutes, from the differences of a node's counters.

import type { SampleJson } from "@raftkv/core/api";
import type { EventLoopMonitor } from "./event_loop.ts";
import type { Histogram, HistogramTotals } from "./prometheus.ts";
import type { RouteMonitor } from "./route_monitor.ts";

const SAMPLE_INTERVAL_MS = 2_000;
const SAMPLE_RETENTION_MS = 300_000;
const MEDIAN_SAMPLES_MIN = 5;

/**
 * Matches the routes that probes and dashboards poll. They are left out of the samples, so that an
 * idle node looks idle.
 */
const UNSAMPLED_ROUTES_PATTERN =
  /^\/(?:cluster\/|health|livez|readyz|metrics|v1\/(?:node|folder|changes))/;

/** The counters to sample. */
interface SampledMetricSources {
  readonly routes: readonly RouteMonitor[];
  readonly fsync: Histogram;
  readonly eventLoop: Pick<EventLoopMonitor, "weightedDelays" | "explainedSyncMs">;
  readonly writes: number;
}

interface CounterReading {
  readonly atMs: number;
  readonly writes: number;
  readonly requests: HistogramTotals;
  /** The syncs, without the time that the event loop explains. */
  readonly fsyncs: HistogramTotals;
  /** The mean time of the syncs since the reading before. */
  readonly fsyncMs: number | null;
  readonly delays: HistogramTotals;
  /** The mean delay of the event loop since the reading before. */
  readonly delayMs: number | null;
}

/**
 * Samples a node's counters every two seconds, to report recent rates and latencies. All times are
 * monotonic.
 */
export class Sampler {
  readonly #counters: SampledMetricSources;
  #readings: readonly CounterReading[] = [];
  #dueMs = 0;

  constructor(counters: SampledMetricSources) {
    this.#counters = counters;
  }

  /** Reads the counters if that is due. */
  onTime(nowMs: number): void {
    if (nowMs < this.#dueMs) return;
    this.#dueMs = nowMs + SAMPLE_INTERVAL_MS;
    const requests = { count: 0, sumMs: 0 };
    for (const { labels, durations: { total } } of this.#counters.routes) {
      if (UNSAMPLED_ROUTES_PATTERN.test(labels.route)) continue;
      requests.count += total.count;
      requests.sumMs += total.sumMs;
    }
    const { fsync: { total: { count, sumMs } }, eventLoop, writes } = this.#counters;
    const last = this.#readings.at(-1);
    const fsyncs = { count, sumMs: sumMs - eventLoop.explainedSyncMs };
    const fsyncMs = meanDurationMsBetween(last?.fsyncs ?? fsyncs, fsyncs);
    const delays = eventLoop.weightedDelays;
    const delayMs = meanDurationMsBetween(last?.delays ?? delays, delays);
    this.#readings = [
      ...this.#readings.filter(({ atMs }) => atMs >= nowMs - SAMPLE_RETENTION_MS),
      { atMs: nowMs, writes, requests, fsyncs, fsyncMs, delays, delayMs },
    ];
  }

  /**
   * The median of the samples' mean sync times, which a single slow sync does not move; null while
   * there are fewer than `MEDIAN_SAMPLES_MIN` samples with syncs.
   */
  get medianSyncMs(): number | null {
    return medianOf(this.#readings.slice(1).flatMap(({ fsyncMs }) => fsyncMs ?? []));
  }

  /**
   * The median of the samples' mean delays of the event loop; null while there are too few. If that of
   * the latest samples is higher, it counts, since it must explain a stall within seconds.
   */
  get eventLoopDelayMs(): number | null {
    const times = this.#readings.slice(1).flatMap(({ delayMs }) => delayMs ?? []);
    const latestMs = medianOf(times.slice(-MEDIAN_SAMPLES_MIN));
    return latestMs === null ? null : Math.max(latestMs, medianOf(times)!);
  }

  /** Returns a sample for each interval between two readings. */
  samplesAt(nowMs: number): SampleJson[] {
    return this.#readings.slice(1).map((end, at) => {
      const start = this.#readings[at]!;
      const seconds = (end.atMs - start.atMs) / 1_000;
      return {
        ageMs: Math.round(nowMs - end.atMs),
        revisionsPerSecond: roundToThreeDigits((end.writes - start.writes) / seconds),
        requestsPerSecond: roundToThreeDigits(
          (end.requests.count - start.requests.count) / seconds,
        ),
        requestMs: meanDurationMsBetween(start.requests, end.requests),
        fsyncMs: end.fsyncMs,
      };
    });
  }
}

function medianOf(times: readonly number[]): number | null {
  if (times.length < MEDIAN_SAMPLES_MIN) return null;
  return times.toSorted((a, b) => a - b)[times.length >> 1]!;
}

function meanDurationMsBetween(start: HistogramTotals, end: HistogramTotals): number | null {
  const count = end.count - start.count;
  // A difference of rounded sums may be just below zero.
  return count === 0 ? null : roundToThreeDigits(Math.max(0, end.sumMs - start.sumMs) / count);
}

function roundToThreeDigits(value: number): number {
  return Number(value.toPrecision(3));
}
