// I45: After the faults have ended, all members reach the same revision and the same committed
// membership. Its voters are exactly the members that the operator expects.
//
// I60: A store that is restored from a backup, or recovered from one member, holds exactly what the
// old store held at that revision.
//
// A run checks I45 after each of its main fault phases, and I60 after a disaster.
//
// A violation:
// 1. A follower misses a write during a partition.
// 2. The partition ends, but the follower never receives the write.
// 3. Its revision still differs after `TIME_TO_SERVE_MS_MAX`, which breaks I45.
//
// Exceptions:
// - In a joint configuration, the old and the new voters count together.
// - Only keys that were written once are compared after a restore. For those, the old store's final
//   state shows what it held at any earlier revision.

import { storeKeyOf } from "../clients/deno_kv_client.ts";
import { listEntries } from "../clients/native_client.ts";
import type { Entry } from "../clients/store_client.ts";
import type { ProcedureRun } from "../operator/operator.ts";
import type { Machine } from "../site/machine.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import { WRITE_ONCE_PREFIX } from "../workloads/numbers.ts";
import type { World } from "../world/world.ts";
import { TIME_TO_SERVE_MS_MAX } from "./serving.ts";

/**
 * Waits until all members agree on the revision and the membership, and fails the run otherwise.
 */
export async function checkRevisionAndVotersAgree(site: VirtualCluster): Promise<void> {
  const members = [...site.members];
  const voters = members.map(({ nodeId }) => nodeId).sort().join();
  const agree = () => {
    const views = members.map(describeVotersAndRevision);
    return views.every((view) =>
      view === views[0] && view.startsWith(`voters ${voters}; committed`)
    );
  };
  if (await site.world.until(agree, TIME_TO_SERVE_MS_MAX)) return;
  const views = members.map((machine) => `${machine.name}: ${describeVotersAndRevision(machine)}`);
  site.world.fail(
    "equalStates",
    [`The voters should be ${voters}`, ...views, site.describe()].join("\n"),
  );
}

function describeVotersAndRevision({ run }: Machine): string {
  if (!run?.node) return "not serving";
  const { service } = run.node;
  const { index, isCommitted, configuration: { voters, votersOutgoing } } = service.membership();
  const state = isCommitted ? `committed at ${index}` : "uncommitted";
  const all = [...new Set([...voters, ...votersOutgoing])].sort();
  return `voters ${all}; ${state}; revision ${service.status().revision}`;
}

/** Returns the entries under `WRITE_ONCE_PREFIX`, whose keys the clients write only once. */
export function listWriteOnceEntries(job: ProcedureRun): Promise<readonly Entry[]> {
  // A client of Deno KV stores the key `a/b` as `deno/data/'a'/'b'`, so it has another prefix.
  const prefixes = [WRITE_ONCE_PREFIX, storeKeyOf(WRITE_ONCE_PREFIX.split("/").slice(0, -1))];
  return job.retry(
    "a list",
    () =>
      job.operator.command(async (kv) =>
        (await Promise.all(prefixes.map((prefix) => listEntries(kv, prefix)))).flat()
      ),
  );
}

/**
 * Checks that a restored or recovered store (`after`) has exactly the entries that the old store
 * (`before`) had up to `revision`.
 */
export function checkRestoredEntriesMatch(
  world: World,
  { before, after, revision }: {
    before: readonly Entry[];
    after: readonly Entry[];
    revision: number;
  },
): void {
  const wanted = toJsonStringSet(before.filter((entry) => entry.revision <= revision));
  const [different] = wanted.symmetricDifference(toJsonStringSet(after));
  if (different === undefined) return;
  const verb = wanted.has(different) ? "lacks" : "has";
  world.fail("backup", `The store that continues from revision ${revision} ${verb} ${different}`);
}

function toJsonStringSet(entries: readonly Entry[]): Set<string> {
  return new Set(entries.map((entry) => JSON.stringify(entry)));
}
