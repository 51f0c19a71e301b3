/**
 * Rates and latencies over time.
 *
 * @module
 */

import type { JSX } from "preact";
import type { SampleJson } from "@raftkv/core/api";
import { send } from "../api/store.ts";
import { duration, rounded } from "../format.ts";
import { useSession } from "../session.ts";
import { useQuery } from "../ui/use_query.ts";

const SPAN_MS_MIN = 30_000;

/** Shows a chart for each figure that the node samples. */
export function Charts({ nodeId }: { readonly nodeId: string }): JSX.Element {
  // The node takes a sample every two seconds.
  const version = Math.floor(useSession().tick / 2);
  const { samples = [] } = useQuery(() => send("samples", {}), { version }).value ?? {};
  return (
    <div id="charts">
      <Chart samples={samples} field="revisionsPerSecond" title="Writes applied" unit="/s" />
      <Chart
        samples={samples}
        field="requestsPerSecond"
        title={`Requests to ${nodeId}`}
        unit="/s"
      />
      <Chart samples={samples} field="requestMs" title="Mean latency" unit=" ms" />
      <Chart samples={samples} field="fsyncMs" title="Mean disk sync" unit=" ms" />
    </div>
  );
}

function Chart({ samples, field, title, unit }: {
  readonly samples: readonly SampleJson[];
  readonly field: keyof SampleJson;
  readonly title: string;
  readonly unit: string;
}): JSX.Element {
  const last = samples.at(-1);
  const endMs = last?.ageMs ?? 0;
  const spanMs = Math.max(SPAN_MS_MIN, (samples[0]?.ageMs ?? 0) - endMs);
  const peak = Math.max(0, ...samples.map((sample) => sample[field] ?? 0));
  // A sample without a value interrupts the line; `h0` makes a dot of one that stands alone.
  const line = samples.map(({ ageMs, [field]: value }, at) => {
    if (value === null) return "";
    const command = (samples[at - 1]?.[field] ?? null) === null ? "M" : "L";
    return `${command}${100 - 100 * (ageMs - endMs) / spanMs} ${100 - 100 * value / (peak || 1)}h0`;
  });
  const latest = last?.[field] ?? null;
  return (
    <section class="card">
      <h2 class="quiet">{title}</h2>
      <p>
        {latest === null ? <b>idle</b> : (
          <>
            <b>{rounded(latest)}</b>
            {unit}
          </>
        )}
      </p>
      <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
        <path d={line.join("")} />
      </svg>
      <small>Peak {rounded(peak)}{unit} in {duration(spanMs)}</small>
    </section>
  );
}
