// Turns the responses of the nodes into a health report. Nodes of different stores are evaluated
// separately.

import type { HealthAnswer } from "@raftkv/core/api";
import type { Finding } from "@raftkv/core/api/findings";
import { findSplitBrains, type SplitBrain } from "./splits.ts";
import { respondingNodeViews, type Survey, type UnresponsiveEndpoint } from "./survey.ts";
import {
  findingsWithBrokenLinks,
  mergeFindings,
  type WriteRefusal,
  writeRefusalOf,
} from "./views.ts";

/**
 * One endpoint's part of the report: why it did not respond, or else its health and findings.
 * `unchecked` is the reason if it responded but did not send its status.
 */
export type NodeHealth =
  | UnresponsiveEndpoint
  | HealthAnswer & {
    readonly endpoint: string;
    readonly findings: readonly Finding[];
    readonly unchecked: string | undefined;
    readonly refusesWrites: WriteRefusal | undefined;
  };

/** The report of `raftkv health`. */
export interface HealthReport {
  /** The result for each endpoint, in the order in which the endpoints were given. */
  readonly nodes: readonly NodeHealth[];
  /**
   * The findings without duplicates: first those about splits, then the other critical ones, then
   * warnings.
   */
  readonly findings: readonly Finding[];
  readonly splits: readonly SplitBrain[];
}

/** Builds the health report from the responses that {@linkcode survey} has collected, and the findings about the store's queues. */
export function buildHealthReport(
  { given, found }: Survey,
  ofQueues: readonly Finding[] = [],
): HealthReport {
  const views = [...respondingNodeViews(given), ...found];
  const splits = findSplitBrains(views);
  const nodes = given.map((result): NodeHealth => {
    if ("error" in result) return result;
    const own = [...findingsWithBrokenLinks(result, views), ...ofQueues];
    return {
      endpoint: result.endpoint,
      ...result.health,
      findings: splits.length === 0
        ? own
        : [...splits.map(({ finding }) => finding), ...own.map(withRemedyDeferredToSplit)],
      unchecked: result.unchecked,
      refusesWrites: writeRefusalOf(result, views),
    };
  });
  const findings = mergeFindings(nodes.flatMap((node) => "error" in node ? [] : node.findings));
  return { nodes, findings, splits };
}

/**
 * The kinds of findings that a split brain may cause. During a split their usual remedies are
 * withheld, because they could overwrite the data of the wrong side.
 */
const KINDS_CAUSED_BY_SPLIT: ReadonlySet<Finding["kind"]> = new Set(["member", "link", "backup"]);

function withRemedyDeferredToSplit(finding: Finding): Finding {
  if (!KINDS_CAUSED_BY_SPLIT.has(finding.kind)) return finding;
  return { ...finding, remedy: "Follow the first finding, and then run raftkv health again." };
}
