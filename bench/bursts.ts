// Bursts of puts, and floods without a token, on three nodes that this program starts on loopback.
//
// Usage: deno task bench bursts [--only TEXT]... [--checkout FOLDER] [--list]
//
//   --only TEXT        only the rows whose name contains one of these texts
//   --checkout FOLDER  build the nodes from this checkout (this one)
//   --list             print the names of the rows, and run none
//
// A burst goes to a follower, without TLS, and each put has 5 s. It fails unless all puts succeed, and
// those of each connection get their revisions in the order of sending. Far peers have a round trip of
// 200 ms, and slow disks take 100 ms for a sync. Of mixed puts, 1 in 50 has 8 KB, and 1 in 500 has 20 KB.
//
// A flood goes to the leader for 3 s, with TLS and access control. Meanwhile a client with a token puts
// and renews there. It fails on an election, or if a put or a renewal fails or takes more than 5 s.
//
// The nodes inherit the environment. The exit code is 1 if a row fails. It needs Linux.

import { parseArgs } from "@std/cli/parse-args";
import { existsSync } from "node:fs";
import { CHECKOUT } from "../tests/support/harness/checkout.ts";
import { InProcessCluster } from "../tests/support/harness/in_process_cluster.ts";
import { usageError } from "../tools/usage_error.ts";
import { BURST_ROWS } from "./bursts/burst_rows.ts";
import { FLOOD_ROWS } from "./bursts/flood_rows.ts";
import type { Row, RowResult } from "./bursts/row.ts";
import { bundleCheckout, BUNDLER, startStage } from "./bursts/stage.ts";
import { interruption, listenForSignals } from "./fleet/interruption.ts";
import { exitIfHelpIsWanted } from "./help.ts";

const TASK = "bench bursts";

exitIfHelpIsWanted(import.meta);
const { only = [], checkout = CHECKOUT, list } = parseArgs(Deno.args, {
  boolean: ["list"],
  string: ["only", "checkout"],
  collect: ["only"],
  unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
});
const chosen = [...BURST_ROWS, ...FLOOD_ROWS].filter(({ name }) =>
  only.length === 0 || only.some((text) => name.includes(text))
);
for (const text of only) {
  if (!chosen.some(({ name }) => name.includes(text))) {
    usageError(TASK, `Cannot find a row with "${text}"`);
  }
}
if (!existsSync(`${checkout}/${BUNDLER}`)) {
  usageError(TASK, `Cannot find a checkout in "${checkout}"`);
}

if (list) console.log(chosen.map(({ name }) => name).join("\n"));
else {
  const signalExitCode = listenForSignals();
  try {
    Deno.exit(await bench(chosen));
  } catch (error) {
    if (!interruption.aborted) throw error;
    Deno.exit(await signalExitCode);
  }
}

async function bench(rows: readonly Row[]): Promise<number> {
  await using site = new InProcessCluster();
  const bundle = site.path("raftkv.js");
  await bundleCheckout(checkout, bundle);
  const width = Math.max(...rows.map(({ name }) => name.length));
  let failed = 0;
  for (const [conditions, group] of Map.groupBy(rows, (row) => row.conditions)) {
    await using stage = await startStage(conditions, { site, bundle });
    for (const { name, run } of group) {
      const { figures, faults } = await run(stage).catch(resultOfError);
      if (faults.length > 0) failed += 1;
      const mark = faults.length > 0 ? "FAIL" : "ok  ";
      console.log(`${mark} ${name.padEnd(width)}  ${[figures, ...faults].join("; ")}`);
    }
  }
  console.log(`${failed} of ${rows.length} rows failed`);
  return failed > 0 ? 1 : 0;
}

function resultOfError(error: unknown): RowResult {
  interruption.throwIfAborted();
  return { figures: "not measured", faults: [`${error}`] };
}
