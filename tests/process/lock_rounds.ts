// Rounds in which programs compete for a lock, and the leader, the holder or the whole cluster is
// killed.

import {
  awaitAllAndThrowWorst,
  isExpectedFailure,
} from "../../sim/nodes/workloads/checkers/failures.ts";
import { RandomDataSource } from "../../sim/nodes/workloads/draw.ts";
import { LockedCounter } from "../../sim/nodes/workloads/locks.ts";
import type { User } from "../../sim/nodes/workloads/user.ts";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { until } from "../support/harness/until.ts";
import { realUser } from "./real_user.ts";

/** Options of the rounds. */
export interface LockRoundsOptions {
  readonly rounds: number;
  readonly onRound?: (round: LockRound) => void;
}

/** The victim of a round. The whole cluster stays down for longer than the lock's lease. */
export type Victim = "leader" | "holder" | "cluster";

/** Result of one round. */
export interface LockRound {
  readonly round: number;
  readonly killed: Victim;
  /** From the kill to the next holder, in milliseconds. */
  readonly gapMs: number;
}

/** Result of all rounds. */
export interface LockRounds {
  /** Writes made while holding the lock. */
  readonly writes: number;
  /** Number of times that a program acquired the lock. */
  readonly holders: number;
}

const WORKERS = 3;
const WRITES_PER_ROUND = 5;
/** Number of rounds of which one kills all nodes. */
const ROUNDS_PER_OUTAGE = 5;

/** Kills a victim in every round, and checks that the lock never had two holders. */
export async function lockRounds(
  { rounds, onRound = () => {} }: LockRoundsOptions,
): Promise<LockRounds> {
  await using cluster = await Cluster.start();
  await using root = realUser({ endpoints: cluster.urls, draw: new RandomDataSource(1) });
  const counter = new LockedCounter("counter", { ttl: 1, holdMsMax: 400 });
  await using workers = new Workers(root, counter);
  for (let round = 1; round <= rounds; round++) {
    const due = counter.writes.length + WRITES_PER_ROUND;
    await until("somebody to write under the lock", () => counter.writes.length >= due);
    const killed = victimOf(round);
    const startMs = performance.now();
    if (killed === "holder") workers.replace(counter.lastHolder!);
    else {
      const nodes = killed === "cluster" ? cluster.nodes : [await cluster.leader()];
      await Promise.all(nodes.map((node) => node.kill()));
      for (const node of nodes) node.start();
    }
    const { holders } = counter;
    await until("another to hold the lock", () => counter.holders > holders);
    onRound({ round, killed, gapMs: performance.now() - startMs });
  }
  await counter.verify(root);
  return { writes: counter.writes.length, holders: counter.holders };
}

function victimOf(round: number): Victim {
  if (round % ROUNDS_PER_OUTAGE === 0) return "cluster";
  return round % 2 === 0 ? "leader" : "holder";
}

/** The programs that compete for the lock. Their end throws if one has had an unexpected error. */
class Workers implements AsyncDisposable {
  readonly #root: User;
  readonly #counter: LockedCounter;
  readonly #deaths = new Map<User, AbortController>();
  readonly #lives: Promise<void>[] = [];

  constructor(root: User, counter: LockedCounter) {
    this.#root = root;
    this.#counter = counter;
    for (let count = 0; count < WORKERS; count++) this.#start();
  }

  /** Kills a program, which cannot release its lock, and starts another. */
  replace(worker: User): void {
    this.#deaths.get(worker)!.abort();
    this.#start();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const death of this.#deaths.values()) death.abort();
    await awaitAllAndThrowWorst(this.#lives);
  }

  #start(): void {
    const life = this.#live(new AbortController());
    life.catch(() => {});
    this.#lives.push(life);
  }

  async #live(death: AbortController): Promise<void> {
    await using worker = this.#root.forkDisconnectable(death.signal);
    this.#deaths.set(worker, death);
    death.signal.addEventListener("abort", () => void worker.kv.close());
    while (!death.signal.aborted) {
      await this.#counter.step(worker).catch((error) => {
        if (!death.signal.aborted && !isExpectedFailure(error)) throw error;
      });
    }
  }
}
