// A timing breakdown of the last write that this dashboard made with `commit`.

import type { JSX } from "preact";
import { commit } from "../api/store.ts";
import { formatInteger, formatMeasurement } from "../format.ts";
import { type LastCommit, useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { useAction } from "../ui/use_action.tsx";
import { parseWriteSteps } from "./write_steps.ts";

/**
 * Shows how long each phase of this dashboard's last `commit` took, and a button that traces an
 * empty transaction.
 */
export function LastWriteTimingCard(): JSX.Element {
  const { lastCommit } = useSession();
  const { run, outcome } = useAction({ title: "Trace a write" });
  return (
    <Card
      id="write"
      title="A write, explained"
      controls={
        <button
          type="button"
          onClick={() => run((key) => commit([], key))}
        >
          Trace a write
        </button>
      }
    >
      <p class="quiet" role="status">
        {lastCommit === null
          ? "See a write pass the leader's queue, each disk and the quorum, with the times that the nodes measure. The traced write is an empty transaction: it changes no key."
          : `Committed as revision ${
            formatInteger(lastCommit.revision)
          }. A write waits only for a majority of disks.`}
      </p>
      {lastCommit && <Waterfall {...lastCommit} />}
      {outcome}
    </Card>
  );
}

function Waterfall({ timing, nodeId, members }: LastCommit): JSX.Element {
  const steps = parseWriteSteps(timing, nodeId, { members });
  const endMs = Math.max(...steps.map(({ startMs, durationMs }) => startMs + (durationMs ?? 0)));
  const share = (ms: number) => `${100 * ms / endMs}%`;
  return (
    <ol class="waterfall">
      {steps.map(({ label, startMs, durationMs }) => (
        <li key={label}>
          {label}
          <span class="bar">
            {durationMs !== null && (
              <span style={{ marginLeft: share(startMs), width: share(durationMs) }} />
            )}
          </span>
          <span class="number">
            {durationMs === null ? "not awaited" : `${formatMeasurement(durationMs)} ms`}
          </span>
        </li>
      ))}
    </ol>
  );
}
