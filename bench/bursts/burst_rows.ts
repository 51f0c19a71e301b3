// The rows of bursts.

import { type Burst, faultsOf, longestMsOf, sendBurst } from "./burst.ts";
import type { Row, RowResult } from "./row.ts";
import type { Conditions, Stage } from "./stage.ts";

const NEAR_QUICK: Conditions = { roundTripMs: 0, syncMs: 0, isSecure: false };
const NEAR_SLOW: Conditions = { ...NEAR_QUICK, syncMs: 100 };
const FAR_QUICK: Conditions = { ...NEAR_QUICK, roundTripMs: 200 };
const FAR_SLOW: Conditions = { ...NEAR_SLOW, roundTripMs: 200 };

const MIXED = { sizes: "mixed", timeoutMs: 5_000 } as const;
const SMALL = { ...MIXED, sizes: "small" } as const;
const MIXED_BURSTS: readonly Burst[] = [
  // A node serves the requests of a pipeline one after the other.
  { ...MIXED, protocol: "http1", connections: 500, depth: 4 },
  { ...MIXED, protocol: "http2", connections: 30, depth: 100 },
  { ...MIXED, protocol: "grpc", connections: 30, depth: 100 },
  { ...MIXED, protocol: "websocket", connections: 20, depth: 100 },
];
const TIGHT_BURST: Burst = { ...SMALL, protocol: "grpc", connections: 1, depth: 3_000 };
const SPARE_SHARE = 0.15;
const TIGHT_ATTEMPTS_MAX = 3;

/** All bursts. The largest come first, and meet nodes that have seen no load. */
export const BURST_ROWS: readonly Row[] = [
  rowOf(FAR_QUICK, { ...SMALL, protocol: "grpc", connections: 50, depth: 120 }),
  rowOf(FAR_QUICK, { ...SMALL, protocol: "websocket", connections: 8, depth: 1_000 }),
  ...[FAR_QUICK, FAR_SLOW, NEAR_QUICK, NEAR_SLOW].flatMap((conditions) =>
    MIXED_BURSTS.map((burst) => rowOf(conditions, burst))
  ),
  // On slow disks the syncs set the time of a burst, so that it varies little with the machine's speed.
  { name: `${nameOf(NEAR_SLOW, TIGHT_BURST)} tight`, conditions: NEAR_SLOW, run: runTight },
];

function nameOf({ roundTripMs, syncMs }: Conditions, burst: Burst): string {
  const { protocol, connections, depth, sizes } = burst;
  const cluster = `${roundTripMs > 0 ? "far" : "near"} ${syncMs > 0 ? "slow" : "quick"}`;
  return `burst ${cluster} ${protocol} ${connections}x${depth} ${sizes}`;
}

function rowOf(conditions: Conditions, burst: Burst): Row {
  const run = async (stage: Stage) => {
    const answers = await sendBurst(await followerUrlOf(stage), burst);
    return { figures: `${longestMsOf(answers)} ms`, faults: faultsOf(answers) };
  };
  return { name: nameOf(conditions, burst), conditions, run };
}

/** Times a burst, and repeats it with little more than that time. */
async function runTight(stage: Stage): Promise<RowResult> {
  const url = await followerUrlOf(stage);
  for (let attempt = 1;; attempt++) {
    const timed = await sendBurst(url, { ...TIGHT_BURST, timeoutMs: 20_000 });
    if (faultsOf(timed).length > 0) return { figures: "with ample time", faults: faultsOf(timed) };
    const timeoutMs = Math.ceil((1 + SPARE_SHARE) * longestMsOf(timed));
    const answers = await sendBurst(url, { ...TIGHT_BURST, timeoutMs });
    const failed = answers.flat().filter((answer) => "failure" in answer);
    // If no put was refused early, the machine may only have become slower.
    const hasRunOut = failed.length > 0 && failed.every(({ ms }) => ms >= timeoutMs);
    if (hasRunOut && attempt < TIGHT_ATTEMPTS_MAX) continue;
    const figures = `${longestMsOf(answers)} of ${timeoutMs} ms, attempt ${attempt}`;
    return { figures, faults: faultsOf(answers) };
  }
}

async function followerUrlOf({ system }: Stage): Promise<string> {
  const leader = await system.leader();
  return system.nodes.find((node) => node !== leader)!.url;
}
