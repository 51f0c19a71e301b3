// A scenario that installs the cluster of docs/deployment.md, and runs each drill by the manual's
// lines. Every drill leaves three voters for the next.

import { assert } from "@std/assert";
import { badRenewal } from "./drills/bad_renewal.ts";
import { backUpByHand, monitoringToken, secureOneNode } from "./drills/everyday.ts";
import { allVolumes, deletedByMistake, wrongMoment } from "./drills/going_back.ts";
import { oneVolumeTwice, twoVolumes } from "./drills/lost_volumes.ts";
import { ManualCluster } from "./drills/manual_cluster.ts";
import { replaceThirdHost } from "./drills/new_host.ts";
import { bootHosts, HOSTS, logOf, operate } from "./hosts.ts";
import type { Installation } from "./installation.ts";

const DRILLS = [
  secureOneNode,
  monitoringToken,
  backUpByHand,
  badRenewal,
  oneVolumeTwice,
  twoVolumes,
  deletedByMistake,
  wrongMoment,
  allVolumes,
  // It comes last, since the others need the third host.
  replaceThirdHost,
];

const { checkout, blocks, only }: Installation & { only?: string } = JSON.parse(Deno.args[0] ?? "");
const chosen = DRILLS.filter(({ name }) => only?.split(",").includes(name) ?? true);
assert(chosen.length > 0, `DRILL must be one of ${DRILLS.map(({ name }) => name).join(", ")}`);

await bootHosts(checkout);
try {
  const count = blocks.findIndex((block) => block.includes("systemctl enable")) + 1;
  await operate(blocks.slice(0, count).join("\n"));
  const cluster = new ManualCluster(checkout);
  for (const drill of chosen) {
    console.error(`drill ${drill.name}`);
    await drill(cluster);
  }
} catch (error) {
  for (const host of HOSTS) console.error(`${host}:\n${logOf(host)}`);
  throw error;
}
// All its child processes end with it.
Deno.exit(0);
