// I38: A connected majority of the current voters serves, while the other members stay broken. Each
// voter of that majority must serve a write and a read within `TIME_TO_SERVE_MS_MAX`. The current
// voters are those of the committed configuration, and of every later one that a log holds.
//
// A violation:
// 1. D is added as a voter while C is down, so the log of C does not name D.
// 2. A fails. B, C and D run, and are a majority.
// 3. C refuses the links of D, and no request succeeds.
//
// Exceptions:
// - The check first ends all faults, and chooses no member that is corrupt, a stray (a node of
//   another store), or stopped by the operator. It is skipped if the rest are no majority.
// - It chooses no two members of which neither has the other's address, unless the committed
//   configuration has both addresses. They need `--join` to meet.
// - A pending change of members may commit meanwhile. A node that loses its vote by it need not
//   serve, and the check ends if the chosen nodes are no longer a majority.

import { type Configuration, isVoter } from "@raftkv/core/raft";
import type { Operator } from "../operator/operator.ts";
import type { Machine } from "../site/machine.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import type { Prng } from "../world/prng.ts";
import type { PartitionPredicate } from "../world/network.ts";
import { probeWriteAndRead, TIME_TO_SERVE_MS_MAX } from "./serving.ts";
import { checkBehaviourBesideStrayNode } from "./strays.ts";

/**
 * Checks that a bare majority is enough to serve (I38), at any point of a fault or procedure. It
 * chooses a majority of voters that have their data, and connects and starts them. It kills or cuts
 * off the other members, and asks each chosen voter for a write and a read. Nodes of another store,
 * empty nodes and removed nodes mostly stay up.
 */
export async function checkBareMajorityServes(operator: Operator, prng: Prng): Promise<void> {
  const { site } = operator;
  const { world, network } = site;
  await site.hold(async () => {
    const majority = drawBareMajority(site, prng);
    if (majority === null) return;
    const { committed } = site.store.configurations;
    const isMember = ({ nodeId, isStray }: Machine) =>
      !isStray && committed.members.some(({ id }) => id === nodeId);
    const others = [...site.machines].filter((each) =>
      each.run !== null && !majority.includes(each) && (isMember(each) || prng.chance(0.2))
    );
    world.note(`check: ${majority.map(({ name }) => name)} must serve`);
    const cutOff = others.filter(() => prng.chance(0.4)).map(({ address }) => address);
    const cut: PartitionPredicate = (from, to) => cutOff.includes(from) || cutOff.includes(to);
    network.cuts.add(cut);
    for (const machine of others.filter(({ address }) => !cutOff.includes(address))) {
      if (prng.chance(0.5)) machine.kill();
      else machine.cutPower();
    }
    if (await startAndProbeMajority(operator, majority)) {
      const strays = site.strays.filter((each) => !others.includes(each));
      for (const stray of strays) {
        await checkBehaviourBesideStrayNode(operator, { stray, majority });
      }
    }
    network.cuts.delete(cut);
    for (const machine of others) {
      world.spawn(() => site.startAfter(machine, prng.logUniform(50, 8_000)));
    }
  });
}

/**
 * Picks a random majority from which no voter can be left out. Returns null if too few are
 * available.
 */
function drawBareMajority({ machines, store }: VirtualCluster, prng: Prng): Machine[] | null {
  const { committed } = store.configurations;
  const isListed = ({ nodeId }: Machine) => committed.members.some(({ id }) => id === nodeId);
  // Two members cannot link if neither has the address of the other.
  const canLink = (one: Machine, other: Machine) =>
    (hasMemberAtCurrentUrl(committed, one) && hasMemberAtCurrentUrl(committed, other)) ||
    hasMemberAtCurrentUrl(one.configuration, other) ||
    hasMemberAtCurrentUrl(other.configuration, one);
  let majority: Machine[] = [];
  for (const machine of prng.shuffled(machines)) {
    if (!machine.isEnabled || machine.isStray || machine.isDamaged || !isListed(machine)) continue;
    if (majority.every((other) => canLink(machine, other))) majority.push(machine);
  }
  const isQuorum = (some: readonly Machine[]) =>
    store.configurations.isQuorum(some.map(({ nodeId }) => nodeId));
  if (!isQuorum(majority)) return null;
  // The loop below drops nodes from the front. So most of the time, this keeps the nodes that have
  // had the least time to learn of each other.
  const uptimeOf = ({ run }: Machine) => run?.healthyMs ?? 0;
  if (prng.chance(0.7)) majority.sort((a, b) => uptimeOf(b) - uptimeOf(a));
  for (const machine of majority) {
    const fewer = majority.filter((each) => each !== machine);
    if (isQuorum(fewer)) majority = fewer;
  }
  return majority;
}

function hasMemberAtCurrentUrl(
  configuration: Configuration | null,
  { nodeId, url }: Machine,
): boolean {
  return configuration?.members.some((each) => each.id === nodeId && each.url === url) ?? false;
}

/**
 * Starts the machines of `majority`, and fails the run unless each voter among them serves a write
 * and a read in time. Returns whether they all did, and are still a majority.
 */
async function startAndProbeMajority(
  operator: Operator,
  majority: readonly Machine[],
): Promise<boolean> {
  const { site } = operator;
  const { world, store: { configurations } } = site;
  await Promise.all(majority.filter(({ run }) => run?.isStopping).map((machine) => machine.stop()));
  for (const machine of majority) machine.start();
  const isBehind = majority.some(({ configuration }) =>
    majority.some(({ nodeId }) => configuration?.members.every(({ id }) => id !== nodeId))
  );
  const waiting = new Map(majority.map((machine) => [machine, "no response yet"]));
  let isOver = false;
  for (const machine of majority) {
    world.spawn(async () => {
      while (!isOver && waiting.has(machine)) {
        const failure = await probeWriteAndRead(operator, machine);
        if (failure === null) waiting.delete(machine);
        else waiting.set(machine, `${failure.code}: ${failure.message}`);
        await world.sleep(PROBE_PAUSE_MS);
      }
    });
  }
  // A pending change may end this majority, or take the vote from one of its machines.
  const isMajority = () => configurations.isQuorum(majority.map(({ nodeId }) => nodeId));
  const owing = () =>
    [...waiting].filter(([{ nodeId }]) => isVoter(configurations.committed, nodeId!));
  const hasEnded = await world.until(
    () => owing().length === 0 || !isMajority(),
    TIME_TO_SERVE_MS_MAX,
  );
  isOver = true;
  if (!hasEnded) {
    const reasons = owing().map(([{ name }, reason]) => `${name}: ${reason}`);
    world.fail(
      "majority",
      [`Not within ${TIME_TO_SERVE_MS_MAX} ms:`, ...reasons, site.describe()].join("\n"),
    );
  } else if (isMajority()) {
    if (majority.length < site.members.size) world.hit("a bare majority serves");
    if (isBehind) world.hit("a majority serves although a voter's log lacks another");
  }
  return waiting.size === 0 && isMajority();
}

const PROBE_PAUSE_MS = 100;
