// Builds a scenario from the state of a live cluster. It keeps the ids, who is a voter, the leader,
// the term and which nodes are down. Of the logs it keeps only which is more up to date than which,
// since that decides elections.

import { NODES_MAX } from "../run/actions.ts";
import type { Condition, Scenario, Script } from "../run/scenario.ts";
import {
  untilClusterIdle,
  untilLastRequestEnded,
  untilRunningMembersApplied,
} from "./conditions.ts";

/** A node as the dashboard describes it. */
interface RealClusterNode {
  readonly id: string;
  readonly role: unknown;
  readonly term: number;
  readonly lastIndex: number;
  readonly lastTerm: number | undefined;
  readonly voter: boolean;
  readonly up: boolean;
}

/**
 * Returns the scenario in which one node of the described cluster stops, and a client then writes.
 *
 * @throws {RangeError} if the text describes no cluster, or `stop` is none of its nodes
 */
export function nodeStopScenario(json: string, stop: string | null): Scenario {
  const nodes = parseNodes(json);
  if (stop !== null && !nodes.some(({ id }) => id === stop)) {
    throw new RangeError(`The cluster has no node "${stop}"`);
  }
  const voters = nodes.filter(({ voter }) => voter);
  const [leader] = voters.filter(({ role, up }) => up && role === "leader").sort((a, b) =>
    b.term - a.term
  );
  const term = leader?.term ?? Math.max(...nodes.map((node) => node.term));
  const survivor = nodes.find(({ id, up }) => up && id !== stop);
  const write = survivor === undefined
    ? []
    : [untilNobodyFollows(stop), `write ${survivor.id}`, untilLastRequestEnded];
  return {
    title: stop === null ? "Your cluster" : `What if ${stop} stops?`,
    intro:
      "This is a model of your cluster: the same members, leader and term, with short logs of made-up writes to x. Nothing here touches the real one.",
    setup: {
      voters: voters.map(({ id }) => id),
      learners: nodes.filter(({ voter }) => !voter).map(({ id }) => id),
      term: Math.max(0, term - 1),
      prelude: scriptToRecreateCluster(nodes, leader),
    },
    steps: stop === null ? [] : [{
      text: `${stop} stops without warning. ` +
        (survivor ? "Then a client tries to write." : "No node is left to take a write."),
      rule: "C-1",
      script: [`kill ${stop}`, ...write],
    }],
  };
}

/**
 * Returns the script that recreates the live cluster. It elects the leader, and cuts off the lagging
 * nodes one by one with writes in between, so that their logs end in the same order as the real ones.
 */
function scriptToRecreateCluster(
  nodes: readonly RealClusterNode[],
  leader: RealClusterNode | undefined,
): Script {
  const ranked = nodes.toSorted(compareLogs);
  const writer = leader ?? ranked.findLast(({ voter }) => voter)!;
  const write = `write ${writer.id}`;
  const behind = ranked.filter((node) => compareLogs(node, writer) < 0);
  const lag = behind.flatMap((node, at) => [
    `link ${writer.id} ${node.id} cut`,
    ...compareLogs(node, behind[at + 1] ?? writer) < 0 ? [write, untilClusterIdle] : [],
  ]);
  return [
    `timeout ${writer.id}`,
    untilRunningMembersApplied,
    write,
    untilLastRequestEnded,
    untilRunningMembersApplied,
    ...lag,
    "heal",
    ...leader === undefined
      ? [`kill ${writer.id}`, untilNobodyFollows(writer.id), `restart ${writer.id}`]
      : [],
    ...nodes.filter(({ up }) => !up).map(({ id }) => `kill ${id}`),
  ];
}

/** Waits until no node considers `id` its leader. */
function untilNobodyFollows(id: string | null): Condition {
  return ({ nodes }) => nodes.every(({ leaderId }) => leaderId !== id);
}

function compareLogs(a: RealClusterNode, b: RealClusterNode): number {
  const byTerm = a.lastTerm === undefined || b.lastTerm === undefined ? 0 : a.lastTerm - b.lastTerm;
  return byTerm || a.lastIndex - b.lastIndex;
}

function parseNodes(json: string): RealClusterNode[] {
  let list: unknown;
  try {
    list = JSON.parse(json)?.nodes;
  } catch {
    throw new RangeError('"from" is not JSON');
  }
  if (!Array.isArray(list) || list.length === 0 || list.length > NODES_MAX) {
    throw new RangeError(`"from" must list 1 to ${NODES_MAX} nodes`);
  }
  const nodes = list.map((node) => parseNode(node ?? {}));
  if (new Set(nodes.map(({ id }) => id)).size < nodes.length) {
    throw new RangeError("Two nodes have the same id");
  }
  if (!nodes.some(({ voter }) => voter)) throw new RangeError("The cluster has no voter");
  return nodes;
}

function parseNode(fields: Readonly<Record<string, unknown>>): RealClusterNode {
  const { id, role, voter, up } = fields;
  if (typeof id !== "string" || !/^[\w.-]{1,64}$/.test(id)) {
    throw new RangeError(`${JSON.stringify(id)} is not a valid node id`);
  }
  if (typeof voter !== "boolean" || typeof up !== "boolean") {
    throw new RangeError(`"voter" and "up" of ${id} must be true or false`);
  }
  const count = (name: string) => {
    // A node that is down reports no numbers.
    const value = fields[name] ?? undefined;
    if (value === undefined || (Number.isSafeInteger(value) && Number(value) >= 0)) {
      return value as number | undefined;
    }
    throw new RangeError(`"${name}" of ${id} must be a whole number`);
  };
  return {
    id,
    role,
    voter,
    up,
    term: count("term") ?? 0,
    lastIndex: count("lastIndex") ?? 0,
    lastTerm: count("lastTerm"),
  };
}
