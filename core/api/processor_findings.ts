// Tells a busy processor from a slow disk or network. A node times its work across turns of its event
// loop, so the delay of that loop is part of every time that it reports.

import type { Finding } from "./finding.ts";
import type { NodeStatusJson } from "./json.ts";

/** A longer delay causes a warning. It is half of the time at which a sync counts as slow. */
const EVENT_LOOP_DELAY_MS_MAX = 50;

/**
 * The delays that one step of progress may include. The longest is a batch that begins a segment: eight
 * operations, each with a turn to begin it and one to notice its end. `RaftKVDiskStalled` in
 * deploy/monitoring/alerts.yml has the same factor.
 */
const STEP_EVENT_LOOP_TURNS = 16;

/** A member and its report. One of an earlier release has no delay in it, and never counts as busy. */
type ReportingNode = Pick<NodeStatusJson, "id" | "host">;

/** Returns a finding if a member's event loop is late. */
export function busyProcessorFindings(node: ReportingNode): readonly Finding[] {
  if (!isBusy(node)) return [];
  return [{
    kind: "processor",
    level: "warning",
    problem: `The processor of ${node.id} is busy: its event loop runs ${
      Math.round(delayMsOf(node))
    } ms late.`,
    remedy:
      "Give it more CPU time: raise its CPU limit, move other programs off its host, or reduce " +
      "its load. If an app embeds the node, look for code that blocks the thread.",
  }];
}

/**
 * Returns the remedy for a wait that the busy processors of these members explain; null if they do not.
 *
 * @param waitedMs For how long the work has made no progress; 0 if it is only slow.
 */
export function processorRemedyOf(nodes: readonly ReportingNode[], waitedMs = 0): string | null {
  const busy = nodes.filter(isBusy);
  const delayMs = busy.reduce((sum, node) => sum + delayMsOf(node), 0);
  if (busy.length === 0 || waitedMs > STEP_EVENT_LOOP_TURNS * delayMs) return null;
  return `A busy processor explains that: give ${
    busy.map(({ id }) => id).join(" and ")
  } more CPU time.`;
}

function isBusy(node: ReportingNode): boolean {
  return delayMsOf(node) > EVENT_LOOP_DELAY_MS_MAX;
}

function delayMsOf({ host }: ReportingNode): number {
  return host?.eventLoopDelayMs ?? 0;
}
