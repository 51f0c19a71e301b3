// The check of progress: while a minority stays broken, a connected majority of the current voters serves.

import { DEFAULT_TIMING, isVoter } from "@raftkv/core/raft";
import { Failure } from "../clients/store_client.ts";
import { type Operator, orFailure } from "../operator/operator.ts";
import type { Machine } from "../site/machine.ts";
import type { Site } from "../site/site.ts";
import type { Dice } from "../world/dice.ts";
import type { Cut } from "../world/network.ts";

/** The time that a majority has: ten of the shortest election timeouts. */
export const SERVING_MS_MAX = 10 * DEFAULT_TIMING.electionTimeoutMsMin;

/**
 * Chooses a bare majority of voters that have their data, wherever faults and procedures stand. It
 * connects and starts them, breaks all other machines, and asks each of them for a write and a read.
 */
export async function checkMajority(operator: Operator, dice: Dice): Promise<void> {
  const { site } = operator;
  const { world, network } = site;
  await site.hold(async () => {
    const majority = drawMajority(site, dice);
    if (majority === null) return;
    const others = [...site.machines].filter((each) =>
      each.run !== null && !majority.includes(each)
    );
    world.note(`check: ${majority.map(({ name }) => name)} must serve`);
    const cutOff = others.filter(() => dice.chance(0.4)).map(({ address }) => address);
    const cut: Cut = (from, to) => cutOff.includes(from) || cutOff.includes(to);
    network.cuts.add(cut);
    for (const machine of others.filter(({ address }) => !cutOff.includes(address))) {
      if (dice.chance(0.5)) machine.kill();
      else machine.cutPower();
    }
    await demandService(operator, majority);
    network.cuts.delete(cut);
    for (const machine of others) {
      world.spawn(() => site.startAfter(machine, dice.logUniform(50, 8_000)));
    }
  });
}

/** Returns voters of which none can be left out; null if the operator has stopped too many. */
function drawMajority({ machines, store }: Site, dice: Dice): Machine[] | null {
  const { committed } = store.configurations;
  // Nobody can connect to a member whose new address the cluster has not learnt.
  const isFound = ({ nodeId, url }: Machine) =>
    committed.members.some((member) => member.id === nodeId && member.url === url);
  let majority = dice.shuffled(machines).filter((machine) =>
    machine.isEnabled && !machine.isStray && isFound(machine)
  );
  const isQuorum = (some: readonly Machine[]) =>
    store.configurations.isQuorum(some.map(({ nodeId }) => nodeId));
  if (!isQuorum(majority)) return null;
  // Most of the time it keeps the nodes that have had the least time to learn of each other.
  const uptimeOf = ({ run }: Machine) => run?.healthyMs ?? 0;
  if (dice.chance(0.7)) majority.sort((a, b) => uptimeOf(b) - uptimeOf(a));
  for (const machine of majority) {
    const fewer = majority.filter((each) => each !== machine);
    if (isQuorum(fewer)) majority = fewer;
  }
  return majority;
}

async function demandService(operator: Operator, majority: readonly Machine[]): Promise<void> {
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
        const failure = await probe(operator, machine);
        if (failure === null) waiting.delete(machine);
        else waiting.set(machine, `${failure.code}: ${failure.message}`);
        await world.sleep(PROBE_PAUSE_MS);
      }
    });
  }
  // A change that was on its way may take the majority, or a vote, from these machines.
  const isMajority = () => configurations.isQuorum(majority.map(({ nodeId }) => nodeId));
  const owing = () =>
    [...waiting].filter(([{ nodeId }]) => isVoter(configurations.committed, nodeId!));
  const hasEnded = await world.until(() => owing().length === 0 || !isMajority(), SERVING_MS_MAX);
  isOver = true;
  if (!hasEnded) {
    const reasons = owing().map(([{ name }, reason]) => `${name}: ${reason}`);
    world.fail(
      "majority",
      [`Not within ${SERVING_MS_MAX} ms:`, ...reasons, site.describe()].join("\n"),
    );
  } else if (isMajority()) {
    if (majority.length < site.members.size) world.hit("a bare majority serves");
    if (isBehind) world.hit("a majority serves although a voter's log lacks another");
  }
}

/** Writes and reads at one node. */
async function probe(operator: Operator, machine: Machine): Promise<Failure | null> {
  const client = operator.curl(machine, PROBE_MS);
  const result = await orFailure(operator.site.application.probe(client, machine));
  return result instanceof Failure ? result : null;
}

const PROBE_MS = 1_000;
const PROBE_PAUSE_MS = 100;
