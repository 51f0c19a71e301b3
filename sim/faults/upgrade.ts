// The fault class `upgrade`, a rolling upgrade. It first restarts every node as an old one, and
// then restarts each node at a random time with the current state version. The state version says
// which commands and formats a node agrees to. Nodes report it to each other. The fault does
// nothing with a workload that has no state version.

import type { SimulatedNode } from "../cluster/node.ts";
import type { NodeReport } from "../node_options.ts";
import type { FaultClass, FaultPhase } from "./fault.ts";

/**
 * Upgrades the nodes one by one. An old node either sends no reports, as an earlier release does,
 * or reports a lower version, as if its operator had postponed the new one.
 */
export const ROLLING_UPGRADE_FAULT: FaultClass = {
  name: "upgrade",
  what: "nodes begin at the old version of the state, and restart with the new one",
  begin(phase) {
    const lastMs = phase.between(5_000, 60_000);
    for (const node of phase.world.nodes) {
      const { report } = node;
      if (report === null) continue;
      const postponed = { ...report, stateVersion: report.stateVersion - phase.oneOf([1, 2, 3]) };
      restartWithVersionReport(phase, node, phase.oneOf([null, postponed]));
      phase.after(phase.random() * lastMs, () => restartWithVersionReport(phase, node, report));
    }
  },
};

function restartWithVersionReport(
  phase: FaultPhase,
  node: SimulatedNode<unknown>,
  report: NodeReport | null,
): void {
  phase.note(`upgrade: ${node.id} reports version ${report?.stateVersion ?? "none"}`);
  node.report = report;
  if (!node.isUp) return;
  phase.world.crash(node.id);
  phase.world.start(node.id);
}
