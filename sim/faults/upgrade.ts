// A cluster that begins at an older version of the state, and is upgraded node by node.

import type { SimulatedNode } from "../cluster/node.ts";
import type { NodeReport } from "../node_options.ts";
import type { FaultClass, FaultPhase } from "./fault.ts";

/** An old node sends no reports, as earlier releases, or its operator has postponed the version. */
export const UPGRADE: FaultClass = {
  name: "upgrade",
  what: "nodes begin at the old version of the state, and restart with the new one",
  begin(phase) {
    const lastMs = phase.between(5_000, 60_000);
    for (const node of phase.world.nodes) {
      const { report } = node;
      if (report === null) continue;
      const postponed = { ...report, stateVersion: report.stateVersion - phase.oneOf([1, 2, 3]) };
      restart(phase, node, phase.oneOf([null, postponed]));
      phase.after(phase.random() * lastMs, () => restart(phase, node, report));
    }
  },
};

function restart(phase: FaultPhase, node: SimulatedNode<unknown>, report: NodeReport | null): void {
  phase.note(`upgrade: ${node.id} reports version ${report?.stateVersion ?? "none"}`);
  node.report = report;
  if (!node.isUp) return;
  phase.world.crash(node.id);
  phase.world.start(node.id);
}
