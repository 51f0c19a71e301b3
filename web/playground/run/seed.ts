// Records a seed of the simulator. The page loads this module on demand, since it brings the
// key-value state machine, the production store and all faults.

import { FAULT_CLASSES, KV, type PlanLimits, runSeed, type SeedReport } from "@raftkv/sim";
import type { BaseCluster } from "@raftkv/sim/cluster";
import type { Frame } from "../record/frame.ts";
import { Recorder } from "../record/recorder.ts";
import { bugSwitch } from "./bug_switch.ts";
import type { Recording } from "./run.ts";

/** Runs a seed to its end or to its first violation. The last frame has the digest of the report. */
export async function recordSeed(
  seed: number,
  { bug, ...limits }: PlanLimits & { readonly bug: string | null },
): Promise<{ readonly recording: Recording; readonly report: SeedReport }> {
  const unknown = limits.without?.find((name) => !FAULT_CLASSES.some((each) => each.name === name));
  if (unknown !== undefined) throw new RangeError(`There is no fault "${unknown}"`);
  const frames: Frame[] = [];
  let recorder!: Recorder;
  const capture = () => {
    const frame = recorder.capture();
    if (frame !== null) frames.push(frame);
  };
  bugSwitch.name = bug;
  const report = await runSeed(seed, {
    ...limits,
    workload: KV,
    onCluster: (cluster) => {
      recorder = new Recorder(cluster as BaseCluster<unknown>, { labelOf: () => "cmd" });
      cluster.queue.onStep = capture;
      cluster.trace.onNote = (what) => {
        if (what.startsWith("* ")) {
          recorder.note({ kind: "action", text: `Simulator: ${what.slice(2)}.` });
        }
      };
    },
  });
  if (report.violation !== null) recorder.onViolation(report.violation.invariant);
  else recorder.note({ kind: "client", text: "The run ends. Every invariant held." });
  capture();
  return {
    recording: { frames, moves: [], stepEnds: [], frameAt: (index) => frames[index] },
    report,
  };
}
