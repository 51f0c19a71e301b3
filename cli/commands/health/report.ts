// Judges the responses of the nodes, each store by itself.

import type { HealthAnswer } from "@raftkv/core/api";
import type { Finding } from "@raftkv/core/api/findings";
import { type Split, splitsIn } from "./splits.ts";
import { type Silence, type Survey, viewsIn } from "./survey.ts";
import { findingsIn, mergeFindings, type WriteRefusal, writeRefusalOf } from "./views.ts";

/** The health of a node, and its findings or the reason why it did not send its status. */
export type NodeHealth =
  | Silence
  | HealthAnswer & {
    readonly endpoint: string;
    readonly findings: readonly Finding[];
    readonly unchecked: string | undefined;
    readonly refusesWrites: WriteRefusal | undefined;
  };

/** The report of `raftkv health`. */
export interface HealthReport {
  /** The endpoints, in their order. */
  readonly nodes: readonly NodeHealth[];
  /** Each finding once: those of the splits, the other critical ones, then the warnings. */
  readonly findings: readonly Finding[];
  readonly splits: readonly Split[];
}

/** Returns the report on a survey. */
export function judge({ given, found }: Survey): HealthReport {
  const views = [...viewsIn(given), ...found];
  const splits = splitsIn(views);
  const nodes = given.map((result): NodeHealth => {
    if ("error" in result) return result;
    const own = findingsIn(result, views);
    return {
      endpoint: result.endpoint,
      ...result.health,
      findings: splits.length === 0
        ? own
        : [...splits.map(({ finding }) => finding), ...own.map(duringSplit)],
      unchecked: result.unchecked,
      refusesWrites: writeRefusalOf(result, views),
    };
  });
  const findings = mergeFindings(nodes.flatMap((node) => "error" in node ? [] : node.findings));
  return { nodes, findings, splits };
}

/** The findings that a split may cause. Their remedies could replace the data of the wrong side. */
const SYMPTOMS: ReadonlySet<Finding["kind"]> = new Set(["member", "link", "backup"]);

function duringSplit(finding: Finding): Finding {
  if (!SYMPTOMS.has(finding.kind)) return finding;
  return { ...finding, remedy: "Follow the first finding, and then run raftkv health again." };
}
