// Rates and latencies over time.

import type { JSX } from "preact";
import type { SampleJson } from "@raftkv/core/api";
import { send } from "../api/store.ts";
import { formatInteger, formatMeasurement } from "../format.ts";
import { useSession } from "../session.ts";
import { useQuery } from "../ui/use_query.ts";
import { axisTopOf, BARS_PER_CHART, peakValuePerBar } from "./bars.ts";

/** The samples of a node, and the time at which they arrived. */
interface FetchedSamples {
  readonly samples: readonly SampleJson[];
  readonly atMs: number;
}

/** Shows bar charts of the serving node's write rate, request rate, latency and disk sync time. */
export function Charts({ nodeId }: { readonly nodeId: string }): JSX.Element {
  // The node takes a sample every two seconds.
  const version = Math.floor(useSession().tick / 2);
  const load = async (): Promise<FetchedSamples> => ({
    ...await send("samples", {}),
    atMs: Date.now(),
  });
  const { value: sampled = { samples: [], atMs: 0 } } = useQuery(load, { version });
  return (
    <div id="charts">
      <Chart {...sampled} field="revisionsPerSecond" title="Writes applied" unit="/s" />
      <Chart {...sampled} field="requestsPerSecond" title={`Requests to ${nodeId}`} unit="/s" />
      <Chart {...sampled} field="requestMs" title="Latest latency" unit=" ms" />
      <Chart {...sampled} field="fsyncMs" title="Latest disk sync" unit=" ms" />
    </div>
  );
}

function Chart({ samples, atMs, field, title, unit }: FetchedSamples & {
  readonly field: keyof SampleJson;
  readonly title: string;
  readonly unit: string;
}): JSX.Element {
  const bars = peakValuePerBar(samples, { field, atMs });
  const peak = Math.max(...bars.map((bar) => bar ?? 0));
  const top = axisTopOf(peak);
  const latest = samples.findLast((sample) => sample[field] !== null)?.[field] ?? null;
  // The smallest value still has a bar that can be seen.
  const path = bars.map((bar, at) =>
    bar ? `M${at + 0.15} 100h.7v${-Math.max(4, 100 * bar / top)}h-.7z` : ""
  );
  return (
    <section class="card">
      <h2 class="quiet">{title}</h2>
      <p class="row head">
        <span>
          <b>{latest === null ? "–" : formatMeasurement(latest)}</b>
          {latest !== null && unit}
        </span>
        {peak > 0 && <small>Peak {formatMeasurement(peak)}{unit}</small>}
      </p>
      <div class="plot">
        <svg viewBox={`0 0 ${BARS_PER_CHART} 100`} preserveAspectRatio="none" aria-hidden="true">
          <path d={path.join("")} />
        </svg>
        {peak > 0
          ? <small>{formatInteger(top)}{unit}</small>
          : <small class="none">No activity</small>}
      </div>
      <small class="axis">
        <span>5 min ago</span>
        <span>now</span>
      </small>
    </section>
  );
}
