// The checks of a stray: a node that runs on a directory of another store, beside the real one.
//
// I68: A founder that has started empty exits once its old peers reach it.
//
// I69: A new client gets all its responses from one store.
//
// I70: `health` is critical if two stores serve. It does not advise to stop a node of the real
// store, nor to recover, restore or replace.
//
// A violation:
// 1. The first node of a grown cluster loses its disk, and founds a new store with its old
//    settings.
// 2. The other members keep serving the real store.
// 3. `health` asks all of them, and does not report two stores. That breaks I70.
//
// Exceptions:
// - A check fails only if the nodes that it relies on still serve at its end. Otherwise a fault may
//   explain the result.
// - I70 is not checked if a term changes while `health` runs, since it may have seen two moments.
// - I70 is not checked for copies with the same id, term and revision. They look like one node at
//   two URLs.

import { connect } from "@raftkv/client";
import type { Finding } from "@raftkv/core/api/findings";
import { RESTORED_INDEX_MIN } from "@raftkv/core/raft";
import { connectOptionsOf } from "../clients/native_client.ts";
import { Failure } from "../clients/store_client.ts";
import { isAboutTwoStores, runHealth, saysToStop } from "../operator/health.ts";
import { type Operator, orFailure } from "../operator/operator.ts";
import type { Machine } from "../site/machine.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import { allServe, SERVING_MS_MAX } from "./serving.ts";

/** A stray node, and the members beside it. */
export interface Sides {
  readonly stray: Machine;
  readonly majority: readonly Machine[];
}

/** Checks I68, I69 and I70 for a stray beside a serving majority. */
export async function checkStray(
  operator: Operator,
  { stray, majority }: Sides,
): Promise<void> {
  operator.site.world.hit("a majority serves beside a stray node");
  await checkTwoStoresNamed(operator, [...majority, stray]);
  await checkNewClient(operator, [...majority, stray]);
  await checkYielding(operator, { stray, majority });
}

/** Checks that a stray exits beside a serving majority, if it is their emptied founder. */
export async function checkYielding(operator: Operator, { stray, majority }: Sides): Promise<void> {
  const { site } = operator;
  const { world } = site;
  if (!isEmptiedFounder(site, stray)) return;
  if (await world.until(() => !isEmptiedFounder(site, stray), SERVING_MS_MAX)) {
    if (stray.hasFailed) world.hit("an emptied founder yields");
  } else if (await allServe(operator, majority)) {
    world.fail("founder", `${stray.name} runs on beside its old peers:\n${site.describe()}`);
  }
}

/** Checks that `health` is critical, and spares the real store, if these nodes of two stores all serve. */
export async function checkTwoStoresNamed(
  operator: Operator,
  machines: readonly Machine[],
): Promise<void> {
  const { site } = operator;
  const terms = () => machines.map(({ run }) => run?.status?.term).join();
  const before = terms();
  if (!await allServe(operator, machines)) return;
  const revision = Math.max(...machines.map(({ run }) => run?.status?.revision ?? 0));
  const findings = await runHealth(operator, machines);
  if (!await allServe(operator, machines) || terms() !== before) return;
  // Copies with one id and one term look like one node at two URLs, unless one lacks a revision.
  const names = new Set(
    machines.map(({ nodeId, isStray, run }) => `${nodeId} ${isStray} ${run?.status?.term}`),
  );
  if (names.size === 1 && machines.every(({ run }) => run!.status!.revision >= revision)) return;
  const isHarmful = (finding: Finding) =>
    /raftkv recover|snapshot restore|replace it/.test(finding.remedy) ||
    machines.some((machine) => !machine.isStray && saysToStop(finding, machine));
  if (findings.some(isAboutTwoStores) && !findings.some(isHarmful)) {
    return site.world.hit("health names two stores");
  }
  const evidence = `Two stores serve, and health finds ${JSON.stringify(findings)}`;
  site.world.fail("health", `${evidence}\n${site.describe()}`);
}

/** Checks that a new client gets all its answers from one store, if these nodes all serve. */
export async function checkNewClient(
  operator: Operator,
  machines: readonly Machine[],
): Promise<void> {
  if (!await allServe(operator, machines)) return;
  await using kv = connect(connectOptionsOf(operator.programFor(machines.map(({ url }) => url))));
  const stores = new Set<string>();
  for (const consistency of ["stale", "linearizable", "stale", "linearizable"] as const) {
    const list = await orFailure(kv.members({ consistency }));
    if (!(list instanceof Failure) && list.storeId !== undefined) stores.add(list.storeId);
    // Meanwhile the client hears the other endpoints name their leaders.
    await operator.site.world.sleep(READ_PAUSE_MS);
  }
  if (stores.size < 2 || !await allServe(operator, machines)) return;
  operator.site.world.fail("oneStore", `One client has read from the stores ${[...stores]}`);
}

const READ_PAUSE_MS = 100;

/**
 * Whether a node is the only voter of an empty store, at the URL where the members expect their
 * founder.
 */
function isEmptiedFounder(
  { store }: VirtualCluster,
  { run, url, configuration }: Machine,
): boolean {
  if (!run?.status || run.status.lastIndex >= RESTORED_INDEX_MIN) return false;
  return configuration!.voters.length === 1 && url === store.soleFounderUrl &&
    store.configurations.committed.members.some((member) => member.url === url);
}
