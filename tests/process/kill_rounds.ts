// `kill -9` during writes: of the leader, then of all nodes at once, in several rounds. On request,
// a byte is also corrupted on one node's disk while all are down.

import { assertEquals } from "@std/assert";
import { changeMembers, CHURN_KINDS, type ChurnKind } from "./churn.ts";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { flipByteIn, type FlippedByte } from "./flipped_byte.ts";
import { Load } from "./load.ts";
import type { ServedNode } from "../support/harness/processes/served_node.ts";
import { until } from "../support/harness/until.ts";

/** The number of each node's last reports that a failure shows. */
const REPORTS_SHOWN = 5;

/** Options of the rounds. */
export interface KillOptions {
  readonly rounds: number;
  /** Writes during each kill. */
  readonly writes: number;
  readonly clients: number;
  /** Whether members are added, removed and replaced during the writes. */
  readonly churn?: boolean;
  /** Whether a byte of the log flips on one node each time that all are down. */
  readonly flips?: boolean;
  /** Called after each kill, once all writes around it have been found again. */
  readonly onKill?: (kill: KillReport) => void;
}

/** One kill and its effects. */
export interface KillReport {
  readonly round: number;
  readonly victim: "leader" | "all";
  /** The membership change during the kill, if there was one. */
  readonly churn: ChurnKind | null;
  /** Number of writes, all acknowledged and found on every node. */
  readonly writes: number;
  readonly writeMs: number;
  /** Time from the kill until the first node reports a new leader; with `all`, from the restart. */
  readonly electionMs: number;
  /** The longest time without one acknowledged write. */
  readonly gapMs: number;
  /** The byte that was corrupted and its node, if there was one. */
  readonly flipped: FlippedByte & { readonly node: string } | null;
}

/**
 * Runs the rounds on a cluster of their own.
 *
 * @throws if a write fails or takes effect twice, or a node lacks one that was acknowledged
 */
export async function killRounds(options: KillOptions): Promise<void> {
  // Snapshots are due every few thousand writes, so that kills hit those too.
  await using cluster = await Cluster.start(["--snapshot-log-bytes-min", "500000"]);
  const loads: Load[] = [];
  let stages = 0;
  for (let round = 1; round <= options.rounds; round++) {
    for (const victim of ["leader", "all"] as const) {
      const kinds = options.churn === true ? CHURN_KINDS : [null];
      const churn = kinds[stages++ % kinds.length] ?? null;
      const stage = { cluster, loads, prefix: `${victim}-${round}`, victim, churn, options };
      const effects = await killOnce(stage).catch((cause) => {
        throw new Error(describeFailure(stage), { cause });
      });
      options.onKill?.({ round, victim, churn, ...effects });
    }
  }
  await verify(cluster, { loads, writes: 2 * options.rounds * options.writes });
}

interface Stage {
  readonly cluster: Cluster;
  /** The loads of all stages so far. */
  readonly loads: Load[];
  readonly prefix: string;
  readonly victim: "leader" | "all";
  readonly churn: ChurnKind | null;
  readonly options: KillOptions;
}

async function killOnce(
  { cluster, loads, prefix, victim, churn, options: { writes, clients, flips = false } }: Stage,
): Promise<Omit<KillReport, "round" | "victim" | "churn">> {
  const { revision: before = 0 } = await (await cluster.leader()).status();
  const startedMs = performance.now();
  await using load = new Load({ urls: cluster.urls, prefix, clients, writes });
  // The kill interrupts the change at any stage.
  const churning = churn === null
    ? Promise.resolve()
    : load.acknowledged(writes / 4).then(() => changeMembers(cluster, churn));
  churning.catch(() => {});
  await load.acknowledged(writes / 2);
  const { electionMs, flipped } = victim === "leader"
    ? { electionMs: await killLeader(cluster), flipped: null }
    : await killAll(cluster, flips ? prefix : null);
  await load.finished;
  const writeMs = performance.now() - startedMs;
  for (const node of cluster.nodes) if (!node.isRunning) node.start();
  await churning;
  loads.push(load);
  await verify(cluster, { loads: [load], writes: before - 1 + writes });
  if (flipped !== null) await repaired(cluster, flipped.node);
  return { writes, writeMs, electionMs, gapMs: load.gapMsMax, flipped };
}

/** Names the kill that failed, and the state of each node. A client's error tells neither. */
function describeFailure({ cluster, prefix, churn }: Stage): string {
  const nodes = cluster.nodes.flatMap(({ id, url, isRunning, hasEnded, heard }) => [
    `${id} (${url}) ${hasEnded ? "has ended by itself" : isRunning ? "runs" : "was killed"}`,
    ...heard.slice(-REPORTS_SHOWN).map(({ report }) => `  ${JSON.stringify(report)}`),
  ]);
  const change = churn === null ? "" : ` during "${churn}"`;
  return [`The kill "${prefix}" failed${change}`, ...nodes].join("\n");
}

async function killLeader(cluster: Cluster): Promise<number> {
  const leader = await cluster.newestLeader();
  const killedMs = performance.now();
  await leader.kill();
  return await electedAtMs(cluster.running, killedMs) - killedMs;
}

async function killAll(
  cluster: Cluster,
  flipIn: string | null,
): Promise<Pick<KillReport, "electionMs" | "flipped">> {
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  const flipped = flipIn === null ? null : await flipOnOne(cluster, flipIn);
  const restartedMs = performance.now();
  for (const node of cluster.nodes) node.start();
  const electionMs = await electedAtMs(cluster.nodes, restartedMs) - restartedMs;
  return { electionMs, flipped };
}

async function flipOnOne(cluster: Cluster, text: string): Promise<KillReport["flipped"]> {
  const node = cluster.nodes[Math.floor(Math.random() * cluster.nodes.length)]!;
  return { node: node.id, ...await flipByteIn(node.dataDir, text) };
}

/**
 * Waits until a corrupt node reports that it is repaired; one whose snapshot covers the damage
 * reports nothing.
 */
async function repaired(cluster: Cluster, id: string): Promise<void> {
  const node = cluster.nodes.find((each) => each.id === id)!;
  const isDamaged = node.heard.some(({ report }) => report.event === "damaged");
  if (isDamaged) await node.report("its repair", ({ event }) => event === "repaired");
}

async function electedAtMs(nodes: readonly ServedNode[], sinceMs: number): Promise<number> {
  const { atMs } = await until("a new leader", () =>
    nodes.flatMap(({ heard }) => heard)
      .find(({ report, atMs }) => report.event === "leader_elected" && atMs > sinceMs));
  return atMs;
}

/** Checks every node. `writes` counts all that were ever made, each of which takes one revision. */
async function verify(
  cluster: Cluster,
  { loads, writes }: { readonly loads: readonly Load[]; readonly writes: number },
): Promise<void> {
  await cluster.settled();
  for (const node of cluster.nodes) {
    assertEquals((await node.status()).revision, 1 + writes, `${node.id} has no write too many`);
    for (const load of loads) {
      await load.verify(node, "stale");
      await load.verify(node, "linearizable");
    }
  }
}
