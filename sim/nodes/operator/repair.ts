// The steps by which the operator makes a host a voter again. They follow
// docs/operations.md#lost-volumes and docs/troubleshooting.md#a-node-does-not-start. They include
// giving `--join` to a node that knows no member's URL, so no check requires such a node to find
// the cluster alone.

import type { MembersAnswer } from "@raftkv/core/api";
import type { NodeId } from "@raftkv/core/raft";
import { Failure } from "../clients/store_client.ts";
import type { Flags, Machine } from "../site/machine.ts";
import { advisesStoppingNode, runHealth } from "./health.ts";
import { type ProcedureRun, resultOrFailure } from "./operator.ts";

/** Stops a node and disables its service. */
export async function stopAndDisableNode(job: ProcedureRun, machine: Machine): Promise<void> {
  machine.isEnabled = false;
  job.waitsFor = `the stop of ${machine.name}`;
  await machine.stop();
  await job.site.untilReleased();
}

/**
 * Records that the operator has written off the member on a machine, so that losing its vote is no
 * violation.
 */
export function allowLossOfVote({ site }: ProcedureRun, { nodeId, isStray }: Machine): void {
  if (!isStray) site.store.dismissed.add(nodeId);
}

/** Kills the node of a machine, and empties its data directory. */
export function killAndWipeNode(job: ProcedureRun, machine: Machine): void {
  allowLossOfVote(job, machine);
  job.operator.inRepair.add(machine);
  machine.wipe(job.site.store.revision);
}

/**
 * Empties a member's directory, and starts it again. Without healing, the operator either gives it
 * `--join` or leaves its old settings by mistake.
 */
export async function wipeAndRestart(
  job: ProcedureRun,
  machine: Machine,
  flags: Flags = {},
): Promise<void> {
  const { nodeId } = machine;
  killAndWipeNode(job, machine);
  await job.pause(10, 3_000);
  if (!job.site.plan.heals) {
    machine.hasOldSettings = job.prng.chance(0.5);
    if (!machine.hasOldSettings) machine.flags = { ...joinFlags(job, machine), replaces: nodeId! };
  }
  machine.flags = { ...machine.flags, ...flags };
  machine.start();
}

/** Returns the `--join` flag for a machine. It lists all other members, or sometimes only one. */
export function joinFlags({ site, prng }: ProcedureRun, machine: Machine): Flags {
  const urls = urlsOfOtherMachines(prng.shuffled(site.members), machine);
  return { join: urls.slice(0, prng.chance(0.2) ? 1 : undefined).join() };
}

/**
 * Waits until `member list` shows a node as a voter at its URL, or until `hasReason` returns true
 * because the node rightly stays a learner. Every few seconds, the operator tries the manual's
 * remedies.
 */
export async function troubleshootUntilVoter(
  job: ProcedureRun,
  machine: Machine,
  hasReason = () => false,
): Promise<void> {
  const { site: { world, store }, operator, prng } = job;
  const patienceMs = prng.logUniform(2_000, 8_000);
  let dueMs = world.nowMs + patienceMs;
  while (!hasReason()) {
    await job.pause(100, 600);
    if (machine.nodeId !== null && !store.dismissed.has(machine.nodeId)) {
      const list = await operator.command((kv) => kv.members());
      if (!(list instanceof Failure) && isVoterIn(list, machine)) {
        operator.inRepair.delete(machine);
        break;
      }
    }
    job.waitsFor = `the vote of ${machine.name}`;
    if (world.nowMs < dueMs) continue;
    await rejoinOrRestartStuckNode(job, machine);
    dueMs = world.nowMs + patienceMs;
  }
  await job.site.untilReleased();
}

/**
 * Whether a member list is committed, is not joint, and has the machine's node as a voter at its
 * URL.
 */
export function isVoterIn({ members, committed, joint }: MembersAnswer, machine: Machine): boolean {
  return committed && !joint &&
    members.some(({ id, url, role }) =>
      id === machine.nodeId && url === machine.url && role === "voter"
    );
}

/** Removes a member, until `member list` does not show it. */
export async function remove(job: ProcedureRun, id: string): Promise<void> {
  job.site.store.dismissed.add(id as NodeId);
  await job.retry(`the removal of ${id}`, () =>
    job.operator.command(async (kv) => {
      const { members, index, committed } = await kv.members();
      if (committed && members.every((member) => member.id !== id)) return;
      await kv.changeMembers({ remove: [id], expectedIndex: index });
    }));
}

async function rejoinOrRestartStuckNode(job: ProcedureRun, machine: Machine): Promise<void> {
  const { operator, site } = job;
  if (machine.hasFailed) return await wipeAndRejoin(job, machine);
  if (machine.run?.node && operator.inRepair.has(machine)) {
    const { nodeId } = machine;
    const findings = await runHealth(operator, [...operator.trusted, machine]);
    if (findings.some((finding) => advisesStoppingNode(finding, machine))) {
      site.world.hit("the operator stops a second store on the advice of health");
      return await wipeAndRejoin(job, machine);
    }
    // If `health` does not say which store to stop, the operator keeps that of the untouched hosts.
    const { members } = await job.members();
    const hasPlace = !site.store.dismissed.has(nodeId) &&
      members.some(({ id, url }) => id === nodeId && url === machine.url);
    if (!hasPlace) return await wipeAndRejoin(job, machine);
  }
  await restartIfPeerUrlsOutdated(job, machine);
}

/** Starts a node on an empty directory, with `--join` and the member that it replaces. */
async function wipeAndRejoin(job: ProcedureRun, machine: Machine): Promise<void> {
  await job.site.untilReleased();
  killAndWipeNode(job, machine);
  const { members } = await job.members();
  const { id: _id, cluster: _cluster, replaces, ...kept } = machine.flags;
  const former = members.find(({ id, url }) => url === machine.url || id === replaces);
  await job.site.untilReleased();
  machine.flags = {
    ...kept,
    ...joinFlagsForTrustedPeers(job, machine),
    ...former && { replaces: former.id },
  };
  machine.expectedErrors = [];
  machine.start();
}

/**
 * Restarts a node with `--join` if no member is at any URL in its settings or its own member list.
 */
export async function restartIfPeerUrlsOutdated(
  job: ProcedureRun,
  machine: Machine,
): Promise<void> {
  const { operator, site } = job;
  const { run } = machine;
  const known = await urlsKnownTo(job, machine);
  await site.untilReleased();
  if (known === null || run === null || machine.run !== run) return;
  const staying = operator.trusted.filter(({ nodeId }) => !site.store.dismissed.has(nodeId));
  const present = urlsOfOtherMachines(staying, machine);
  if (present.length === 0 || present.some((url) => known.includes(url))) return;
  const { id: _id, cluster: _cluster, ...kept } = machine.flags;
  machine.flags = { ...kept, ...joinFlagsForTrustedPeers(job, machine) };
  machine.kill();
  machine.start();
}

/**
 * Returns the URLs at which a node looks for other members. Returns null if the node neither
 * responds nor has reported a reason to wait.
 */
async function urlsKnownTo({ operator }: ProcedureRun, machine: Machine): Promise<string[] | null> {
  if (!machine.run?.node) return machine.run?.waitsFor ? urlsInSettingsOf(machine) : null;
  const list = await resultOrFailure(
    operator.curl(machine).request<MembersAnswer>("GET", "/cluster/members?consistency=stale"),
  );
  if (list instanceof Failure) return null;
  const peers = list.members.filter(({ id }) => id !== machine.nodeId);
  return [...urlsInSettingsOf(machine), ...peers.map(({ url }) => url)];
}

/** Returns the URLs that the settings of a machine have for other members. */
export function urlsInSettingsOf({ flags: { id, cluster, join } }: Machine): string[] {
  const listed = cluster?.split(",").map((entry) => entry.split("=")) ?? [];
  return join?.split(",") ?? listed.filter(([name]) => name !== id).map(([, url]) => url!);
}

function joinFlagsForTrustedPeers({ operator, prng }: ProcedureRun, machine: Machine): Flags {
  return { join: urlsOfOtherMachines(prng.shuffled(operator.trusted), machine).join() };
}

function urlsOfOtherMachines(machines: readonly Machine[], own: Machine): string[] {
  return machines.filter((each) => each !== own).map(({ url }) => url);
}
