// The checks of a store after its faults: its members agree, and show its final state.

import { STATE_VERSIONS } from "@raftkv/core/kv";
import { openKv } from "@raftkv/denokv";
import { listDenoKvEntries } from "../clients/deno_kv_client.ts";
import type { LedgerState } from "../clients/ledger.ts";
import { connectOptionsOf, listEntries } from "../clients/native_client.ts";
import type { Entry } from "../clients/store_client.ts";
import type { Job } from "../operator/operator.ts";
import type { Machine } from "../site/machine.ts";
import type { Site } from "../site/site.ts";
import type { World } from "../world/world.ts";
import { SERVING_MS_MAX } from "./serving.ts";

/** Waits until all members have the same revision and membership, with just these members as voters. */
export async function checkAgreement(site: Site): Promise<void> {
  const members = [...site.members];
  const voters = members.map(({ nodeId }) => nodeId).sort().join();
  const agree = () => {
    const views = members.map(viewOf);
    return views.every((view) => view === views[0] && view.startsWith(`voters ${voters};`));
  };
  if (await site.world.until(agree, SERVING_MS_MAX)) return;
  const views = members.map((machine) => `${machine.name}: ${viewOf(machine)}`);
  site.world.fail(
    "equalStates",
    [`The voters should be ${voters}`, ...views, site.describe()].join("\n"),
  );
}

function viewOf({ run }: Machine): string {
  if (!run?.node) return "not serving";
  const { service } = run.node;
  const { index, isCommitted, configuration: { voters, votersOutgoing } } = service.membership();
  // The snapshots of earlier versions lack the index.
  const at = service.clusterVersion >= STATE_VERSIONS.proposalIds ? ` at ${index}` : "";
  const state = isCommitted ? `committed${at}` : "uncommitted";
  const all = [...new Set([...voters, ...votersOutgoing])].sort();
  return `voters ${all}; ${state}; revision ${service.status().revision}`;
}

/** Reads all keys with a prefix, in both keyspaces. */
export async function readLedger(job: Job, prefix: string): Promise<LedgerState> {
  const { operator, site } = job;
  const keys = await job.retry("a list", () => operator.command((kv) => listEntries(kv, prefix)));
  const entries = await job.retry("a list of Deno KV", async () => {
    const endpoints = [...site.members].map(({ url }) => url);
    using kv = await openKv(connectOptionsOf(operator.programFor(endpoints)));
    return await listDenoKvEntries(kv, prefix);
  });
  return { keys, deno_kv: entries };
}

/** Checks that a new store has just the entries of the old one up to a revision. */
export function checkRestored(
  world: World,
  { before, after, revision }: { before: LedgerState; after: LedgerState; revision: number },
): void {
  for (const keyspace of ["keys", "deno_kv"] as const) {
    const wanted = setOf(before[keyspace].filter((entry) => entry.revision <= revision));
    const [different] = wanted.symmetricDifference(setOf(after[keyspace]));
    if (different === undefined) continue;
    const verb = wanted.has(different) ? "lacks" : "has";
    world.fail("backup", `The store that continues from revision ${revision} ${verb} ${different}`);
  }
}

function setOf(entries: readonly Entry[]): Set<string> {
  return new Set(entries.map((entry) => JSON.stringify(entry)));
}
