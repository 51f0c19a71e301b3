// Writes metrics in the text format of Prometheus.

/** The labels of a series. */
type Labels = Readonly<Record<string, string | number>>;

/** A series and its present value. */
export type Series = readonly [labels: Labels, value: number | Histogram];

/** The upper bounds of the buckets in milliseconds: etcd's, which double, and three smaller ones. */
const BUCKET_BOUNDS_MS = Array.from({ length: 17 }, (_, at) => 0.125 * 2 ** at);
const BUCKET_BOUND_LABELS = [...BUCKET_BOUNDS_MS.map((ms) => `"${ms / 1_000}"`), '"+Inf"'];

/** The count and the sum of the durations that a histogram has recorded. */
export interface HistogramTotals {
  readonly count: number;
  readonly sumMs: number;
}

/** A Prometheus histogram of durations, with fixed buckets. */
export class Histogram {
  /** The count of each bucket: one for each bound, and one for longer durations. */
  readonly #counts = new Float64Array(BUCKET_BOUNDS_MS.length + 1);
  #sumMs = 0;

  /** All durations so far. */
  get total(): HistogramTotals {
    return { count: this.#counts.reduce((sum, each) => sum + each), sumMs: this.#sumMs };
  }

  /** Adds a duration. */
  observe(durationMs: number): void {
    let at = 0;
    while (at < BUCKET_BOUNDS_MS.length && durationMs > BUCKET_BOUNDS_MS[at]!) at++;
    this.#counts[at]!++;
    this.#sumMs += durationMs;
  }

  /** Formats the histogram in the Prometheus text format, with durations in seconds. */
  text(name: string, labels: Labels): string {
    let count = 0;
    const start = `${name}_bucket{${[...formatLabelPairs(labels), "le="]}`;
    const buckets = BUCKET_BOUND_LABELS.map((le, at) =>
      `${start}${le}} ${count += this.#counts[at]!}\n`
    );
    return buckets.join("") + formatSampleLine(`${name}_sum`, labels, this.#sumMs / 1_000) +
      formatSampleLine(`${name}_count`, labels, count);
  }
}

/**
 * Formats a metric in the Prometheus text format. The suffix of its name decides its type: `_total`
 * is a counter, `_duration_seconds` or `_delay_seconds` a histogram, and anything else a gauge.
 */
export function formatMetric(
  name: string,
  help: string,
  values: number | boolean | Histogram | readonly Series[],
): string {
  const type = name.endsWith("_total")
    ? "counter"
    : name.endsWith("_duration_seconds") || name.endsWith("_delay_seconds")
    ? "histogram"
    : "gauge";
  const all: readonly Series[] = Array.isArray(values)
    ? values
    : [[{}, values instanceof Histogram ? values : Number(values)]];
  const lines = all.map(([labels, value]) =>
    value instanceof Histogram ? value.text(name, labels) : formatSampleLine(name, labels, value)
  );
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join("")}`;
}

function formatLabelPairs(labels: Labels): string[] {
  return Object.entries(labels).map(([label, text]) => `${label}=${JSON.stringify(`${text}`)}`);
}

function formatSampleLine(name: string, labels: Labels, value: number): string {
  const pairs = formatLabelPairs(labels);
  return `${name}${pairs.length === 0 ? "" : `{${pairs}}`} ${value}\n`;
}
