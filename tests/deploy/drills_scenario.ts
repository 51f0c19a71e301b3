// A scenario that installs the cluster of docs/deployment.md, and runs each drill by the manual's
// lines. Every drill leaves three voters for the next.

import { assert } from "@std/assert";
import { badRenewal } from "./drills/bad_renewal.ts";
import { backUpByHand, monitoringToken, secureOneNode } from "./drills/everyday.ts";
import { allVolumes, deletedByMistake, wrongMoment } from "./drills/going_back.ts";
import { oneVolumeTwice, twoVolumes } from "./drills/lost_volumes.ts";
import { ManualCluster } from "./drills/manual_cluster.ts";
import { replaceHostWithFiles, replaceThirdHost } from "./drills/new_host.ts";
import { changeOwnCa, moveToOwnCa } from "./drills/own_ca.ts";
import { bootHosts, HOSTS, logOf, operate } from "./hosts.ts";
import type { Installation } from "./installation.ts";

/** The drills, by the source of their cluster's certificates. */
const DRILLS = {
  secret: [
    secureOneNode,
    monitoringToken,
    backUpByHand,
    oneVolumeTwice,
    twoVolumes,
    deletedByMistake,
    wrongMoment,
    allVolumes,
    // It comes last, since the others need the third host.
    replaceThirdHost,
  ],
  files: [badRenewal, changeOwnCa, replaceHostWithFiles],
};

/** Input of the scenario, as JSON in its first argument. */
export interface Drills extends Installation {
  readonly certificates: keyof typeof DRILLS;
  /** The names of the drills to run, separated by commas. */
  readonly only?: string | undefined;
}

const { checkout, blocks, certificates, only }: Drills = JSON.parse(Deno.args[0] ?? "");
const names = Object.values(DRILLS).flat().map(({ name }) => name);
const wanted = only?.split(",") ?? names;
assert(wanted.every((name) => names.includes(name)), `DRILL must be one of ${names.join(", ")}`);
const chosen = DRILLS[certificates].filter(({ name }) => wanted.includes(name));
if (chosen.length === 0) Deno.exit(0);

await bootHosts(checkout);
try {
  const count = blocks.findIndex((block) => block.includes("systemctl enable")) + 1;
  await operate(blocks.slice(0, count).join("\n"));
  const cluster = new ManualCluster(checkout);
  if (certificates === "files") await moveToOwnCa(cluster);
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
