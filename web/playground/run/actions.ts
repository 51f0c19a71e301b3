// The actions that users, scripts and URLs can perform, such as `kill n1`. Each changes the simulated
// cluster and returns a sentence that describes it.

import type { MembershipChange, NodeId } from "@raftkv/core/raft";
import type { SimulatedNode } from "@raftkv/sim/cluster";
import type { DiskFault } from "../record/frame.ts";
import { joinWithAnd } from "../record/wording.ts";
import type { Action } from "./scenario.ts";
import type { World } from "./world.ts";

/** Maximum number of nodes; more do not fit in the diagram. */
export const NODES_MAX = 9;

/** Rates at which the clock of a node can run. */
export const CLOCK_RATES: readonly number[] = [0.25, 1, 4];

const SLOW_LINK_DELAY_MS = 120;

type Node = SimulatedNode<unknown>;
type ActionHandler = (world: World, words: readonly string[]) => string;

/**
 * Performs an action such as `kill n1`, and records it in the trace and in the current frame.
 *
 * @throws {RangeError} if the verb or an argument is unknown, or no further node fits
 */
export function performAction(world: World, action: Action): void {
  const [verb, ...words] = action.split(" ");
  const text = ACTION_HANDLERS[parseChoice(verb, Object.keys(ACTION_HANDLERS))]!(world, words);
  world.cluster.trace.note(action);
  world.recorder.note({ kind: "action", text });
}

const ACTION_HANDLERS: Readonly<Record<string, ActionHandler>> = {
  write: nodeActionHandler(({ clients }, node) =>
    `A client sends x=${clients.write(node)} to ${node.id}.`
  ),
  read: nodeActionHandler(({ clients }, node) => {
    clients.read(node);
    return `A client asks ${node.id} for x.`;
  }),
  "stale-read": nodeActionHandler(({ clients }, node) => {
    clients.readStale(node);
    return `A client asks ${node.id} for its own copy of x.`;
  }),
  kill: nodeActionHandler(({ cluster, recorder }, { id }) => {
    cluster.crash(id);
    // No message arrives after its connection has closed.
    for (const packet of recorder.packetsOf(({ from }) => from === id)) packet.state = "lost";
    recorder.diskFaults.delete(id);
    return `${id} is killed. Only its disk remains.`;
  }),
  restart: nodeActionHandler(({ cluster }, { id }) => {
    cluster.start(id);
    return `${id} restarts from its disk.`;
  }),
  pause: nodeActionHandler((_, node) => {
    node.pause();
    return `${node.id} is frozen while its clock runs on.`;
  }),
  resume: nodeActionHandler((_, node) => {
    node.resume();
    return `${node.id} resumes.`;
  }),
  timeout: nodeActionHandler((_, node) => {
    const deadlineMs = node.replica?.inspect(0).electionDeadlineMs ?? 0;
    node.clock.restart(Math.max(deadlineMs, node.clock.monotonicMs));
    node.step({ kind: "tick" });
    return `The election timer of ${node.id} runs out.`;
  }),
  clock: nodeActionHandler((_, node, rate) => {
    node.clock.rate = Number(parseChoice(rate, CLOCK_RATES.map(String)));
    return `The clock of ${node.id} runs at ${rate}× speed.`;
  }),
  disk: nodeActionHandler((world, node, word) => {
    const state = parseChoice(word, ["ok", "hung", "full"] as const);
    setDiskFault(world, node, state);
    return `The disk of ${node.id} ${DISK_STATE_PHRASES[state]}.`;
  }),
  isolate: nodeActionHandler(({ cluster }, { id }) => {
    cluster.isolate(id);
    return `${id} is cut off from all others.`;
  }),
  // link FROM TO open|slow|cut
  link: (world, [sender, receiver, word]) => {
    const [from, to] = [nodeNamed(world, sender).id, nodeNamed(world, receiver).id];
    const state = parseChoice(word, ["open", "slow", "cut"]);
    const { network } = world.cluster;
    network.mend({ from, to });
    if (state === "cut") network.cut(from, to);
    if (state === "slow") network.slow({ from, to }, SLOW_LINK_DELAY_MS);
    return `The link from ${from} to ${to} is ${state}.`;
  },
  // partition n1,n2 n2,n3: only nodes that share a group reach each other
  partition: (world, words) => {
    const groups = words.map((word) => word.split(",").map((id) => nodeNamed(world, id).id));
    const { network, nodes } = world.cluster;
    network.heal();
    for (const { id: from } of nodes) {
      const reached = [from, ...groups.filter((group) => group.includes(from)).flat()];
      for (const { id: to } of nodes) if (!reached.includes(to)) network.cut(from, to);
    }
    return `The network splits. Still connected: ${groups.map(joinWithAnd).join("; ") || "none"}.`;
  },
  heal: ({ cluster }) => {
    cluster.network.heal();
    return "The network heals.";
  },
  drop: ({ recorder }, [id]) => {
    const [packet] = recorder.packetsOf((flight) => `${flight.id}` === id);
    if (packet === undefined) throw new RangeError(`Message "${id}" is not in flight`);
    packet.state = "lost";
    return `The network loses a message from ${packet.from} to ${packet.to}.`;
  },
  // add NODE: asks NODE to add a new member
  add: nodeActionHandler((world, asked) => {
    const { cluster } = world;
    if (cluster.nodes.length >= NODES_MAX) throw new RangeError(`At most ${NODES_MAX} nodes fit`);
    let number = cluster.nodes.length + 1;
    while (cluster.nodes.some(({ id }) => id === `n${number}`)) number++;
    const id = cluster.addNode(`n${number}` as NodeId);
    cluster.start(id);
    changeMembers(world, asked, { add: [{ ...cluster.member(id), votes: true, replaces: null }] });
    return `An operator asks ${asked.id} to add ${id}.`;
  }),
  // remove NODE MEMBER: asks NODE to remove MEMBER
  remove: nodeActionHandler((world, asked, id) => {
    changeMembers(world, asked, { remove: [nodeNamed(world, id).id] });
    return `An operator asks ${asked.id} to remove ${id}.`;
  }),
};

function nodeActionHandler(
  act: (world: World, node: Node, word?: string) => string,
): ActionHandler {
  return (world, [id, word]) => act(world, nodeNamed(world, id), word);
}

function nodeNamed({ cluster }: World, id: string | undefined): Node {
  return cluster.node(parseChoice(id, cluster.nodes.map((node) => node.id)));
}

function parseChoice<Word extends string>(
  word: string | undefined,
  choices: readonly Word[],
): Word {
  if (choices.includes(word as Word)) return word as Word;
  throw new RangeError(`"${word ?? ""}" is not one of ${choices.join(", ")}`);
}

const DISK_STATE_PHRASES = {
  ok: "works again",
  hung: "is hung",
  full: "is low on space: it avoids leading, and refuses writes if it must lead",
};

function setDiskFault({ recorder }: World, node: Node, state: DiskFault | "ok"): void {
  if (state === "ok") recorder.diskFaults.delete(node.id);
  else recorder.diskFaults.set(node.id, state);
  if (state === "hung") node.storage.hang();
  else node.storage.mend();
  node.step({ kind: "disk_room", isShort: state === "full" });
}

function changeMembers(
  { cluster, recorder }: World,
  asked: Node,
  change: Partial<MembershipChange>,
): void {
  cluster.changeMembership(asked.id, change, {
    onEnd: (end) => {
      const outcome = ("reason" in end ? end.reason : end.kind).replaceAll("_", " ");
      recorder.note({ kind: "client", text: `The operator's request ends: ${outcome}.` });
    },
  });
}
