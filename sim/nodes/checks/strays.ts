// The checks of a stray: a node that runs on a directory of another store, beside the real one.
//
// I68: The initial member of a cluster that has restarted with an empty directory exits once its
// old peers reach it.
//
// I69: A new client gets all its responses from one store.
//
// I70: `health` is critical if two stores serve. It does not advise to stop a node of the real
// store, nor to recover, restore or replace.
//
// A violation:
// 1. The first node of a grown cluster loses its disk, and bootstraps a new store with its old
//    settings.
// 2. The other members keep serving the real store.
// 3. `health` asks all of them, and does not report two stores. That breaks I70.
//
// Exceptions:
// - A check fails only if the nodes that it relies on still serve at its end. Otherwise a fault may
//   explain the result.
// - I70 is not checked if a term changes while `health` runs, since it may have seen the nodes at
//   different times.
// - I70 is not checked for copies with the same id, term and revision. They look like one node at
//   two URLs.

import { connect } from "@raftkv/client";
import type { Finding } from "@raftkv/core/api/findings";
import { RESTORED_INDEX_MIN } from "@raftkv/core/raft";
import { connectOptionsOf } from "../clients/native_client.ts";
import { Failure } from "../clients/store_client.ts";
import {
  advisesRestore,
  advisesStoppingNode,
  isAboutTwoStores,
  runHealth,
} from "../operator/health.ts";
import { type Operator, resultOrFailure } from "../operator/operator.ts";
import type { Machine } from "../site/machine.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import { doAllServeLinearizableRead, TIME_TO_SERVE_MS_MAX } from "./serving.ts";

/**
 * A node that runs on the data of another store (a stray), and a majority of the real store's
 * members.
 */
interface StrayAndMajority {
  readonly stray: Machine;
  readonly majority: readonly Machine[];
}

/**
 * Checks how nodes, clients and `raftkv health` behave while a node of another store runs beside a
 * serving majority (I68, I69, I70).
 */
export async function checkBehaviourBesideStrayNode(
  operator: Operator,
  { stray, majority }: StrayAndMajority,
): Promise<void> {
  operator.site.world.hit("a majority serves beside a stray node");
  await checkHealthReportsTwoStores(operator, [...majority, stray]);
  await checkNewClientUsesOneStore(operator, [...majority, stray]);
  await checkWipedFirstMemberExits(operator, { stray, majority });
}

/**
 * If `stray` is the cluster's original sole member, which has lost its data and bootstrapped a new
 * store, checks that it exits while the real majority serves (I68).
 */
export async function checkWipedFirstMemberExits(
  operator: Operator,
  { stray, majority }: StrayAndMajority,
): Promise<void> {
  const { site } = operator;
  const { world } = site;
  if (!isWipedFirstMember(site, stray)) return;
  if (await world.until(() => !isWipedFirstMember(site, stray), TIME_TO_SERVE_MS_MAX)) {
    if (stray.hasFailed) world.hit("an emptied founder yields");
  } else if (await doAllServeLinearizableRead(operator, majority)) {
    world.fail("founder", `${stray.name} runs on beside its old peers:\n${site.describe()}`);
  }
}

/**
 * Checks that `raftkv health` reports two stores as critical if these nodes, which belong to two
 * stores, all serve. Its advice must not harm the real store (I70).
 */
export async function checkHealthReportsTwoStores(
  operator: Operator,
  machines: readonly Machine[],
): Promise<void> {
  const { site } = operator;
  const terms = () => machines.map(({ run }) => run?.status?.term).join();
  const before = terms();
  if (!await doAllServeLinearizableRead(operator, machines)) return;
  const revision = Math.max(...machines.map(({ run }) => run?.status?.revision ?? 0));
  const findings = await runHealth(operator, machines);
  if (!await doAllServeLinearizableRead(operator, machines) || terms() !== before) return;
  // Copies with one id and one term look like one node at two URLs, unless one lacks a revision.
  const names = new Set(
    machines.map(({ nodeId, isStray, run }) => `${nodeId} ${isStray} ${run?.status?.term}`),
  );
  if (names.size === 1 && machines.every(({ run }) => run!.status!.revision >= revision)) return;
  const isHarmful = (finding: Finding) =>
    /raftkv recover|replace it/.test(finding.remedy) || advisesRestore(finding) ||
    machines.some((machine) => !machine.isStray && advisesStoppingNode(finding, machine));
  if (findings.some(isAboutTwoStores) && !findings.some(isHarmful)) {
    return site.world.hit("health names two stores");
  }
  const evidence = `Two stores serve, and health finds ${JSON.stringify(findings)}`;
  site.world.fail("health", `${evidence}\n${site.describe()}`);
}

/**
 * Checks that a new client gets all its responses from one store, if these nodes all serve (I69).
 */
export async function checkNewClientUsesOneStore(
  operator: Operator,
  machines: readonly Machine[],
): Promise<void> {
  if (!await doAllServeLinearizableRead(operator, machines)) return;
  await using kv = connect(connectOptionsOf(operator.programFor(machines.map(({ url }) => url))));
  const stores = new Set<string>();
  for (const consistency of ["stale", "linearizable", "stale", "linearizable"] as const) {
    const list = await resultOrFailure(kv.members({ consistency }));
    if (!(list instanceof Failure) && list.storeId !== undefined) stores.add(list.storeId);
    // Pause, so that the client meanwhile learns from its other endpoints which leaders they
    // follow.
    await operator.site.world.sleep(READ_PAUSE_MS);
  }
  if (stores.size < 2 || !await doAllServeLinearizableRead(operator, machines)) return;
  operator.site.world.fail("oneStore", `One client has read from the stores ${[...stores]}`);
}

const READ_PAUSE_MS = 100;

/**
 * Whether a node is the only voter of a store that began empty, and runs at the URL of the member
 * that bootstrapped the real store, while the real configuration still lists that URL.
 */
function isWipedFirstMember(
  { store }: VirtualCluster,
  { run, url, configuration }: Machine,
): boolean {
  if (!run?.status || run.status.lastIndex >= RESTORED_INDEX_MIN) return false;
  return configuration!.voters.length === 1 && url === store.soleFounderUrl &&
    store.configurations.committed.members.some((member) => member.url === url);
}
