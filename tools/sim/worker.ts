// A processor's share of a batch: runs the seeds it is sent, one by one.

import type { PlanLimits, SeedReport } from "@raftkv/sim";
import { type SimulatorName, SIMULATORS } from "./simulators.ts";

/** Request to a worker. */
export interface WorkerRequest {
  readonly simulator: SimulatorName;
  readonly seed: number;
  readonly limits: PlanLimits;
}

/** Answer of a worker. */
export interface Answer {
  readonly report: SeedReport;
}

/** The globals of a worker, which the types of a program do not have. */
const scope = self as unknown as {
  onmessage: (event: MessageEvent<WorkerRequest>) => void;
  postMessage: (answer: Answer) => void;
};

scope.onmessage = async ({ data }) => {
  const report = await SIMULATORS[data.simulator].runSeed(data.seed, data.limits);
  scope.postMessage({ report });
};
