// A simulated client that provokes stale reads. An ordinary client seldom reaches a deposed leader
// before that leader learns of its successor. The prober uses the simulator's knowledge of all
// nodes that believe they lead. While there are several, it writes through the newest leader, and
// once the write is acknowledged, it reads from all other nodes.
//
// A node that serves such a read without a quorum, or under an expired lease, returns the old
// value. The checks in `../history/` then report I24 or I25. `kv_workload.ts` starts one prober in
// each run.

import type { Random } from "@raftkv/core";
import { type CommandResult, keyToBytes } from "@raftkv/core/kv";
import type { ReadMode } from "@raftkv/core/replica";
import { randomExponentialMs } from "../clock/chance.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { KvAnswer, KvRequest } from "../history/mod.ts";
import type { SimulatedNode } from "../cluster/node.ts";
import type { Marks } from "../observe/marks.ts";
import type { ClientRequestDispatcher } from "./client_requests.ts";
import { keyOf, singleKeyRange } from "./keyspace.ts";

interface StaleReadProberOptions {
  /** The cluster to probe. */
  readonly world: Cluster<CommandResult>;
  /** The workload's random generator, which the cluster and the faults do not use. */
  readonly random: Random;
  /** Counts coverage marks: the situations that a batch of runs must reach. */
  readonly marks: Marks;
  /** Delivers the prober's requests, and records them in the history. */
  readonly requests: ClientRequestDispatcher;
}

/**
 * The coverage mark for a read at a deposed leader right after its successor acknowledged a write.
 */
export const DEPOSED_LEADER_READ_MARK = "a deposed leader was asked right after another's write";

/** A client that reads from deposed leaders. */
export class StaleReadProber {
  readonly #options: StaleReadProberOptions;
  #values = 0;
  #openCount = 0;
  #isOver = false;

  constructor(options: StaleReadProberOptions) {
    this.#options = options;
  }

  /** Starts looking for deposed leaders. */
  begin(): void {
    this.#lookLater();
  }

  /** Stops the prober, so that it sends no more requests. */
  settle(): void {
    this.#isOver = true;
  }

  #lookLater(): void {
    const { world, random } = this.#options;
    world.queue.after(randomExponentialMs(random, PROBE_INTERVAL_MS_MEAN), () => {
      if (this.#isOver) return;
      if (this.#openCount < OPEN_REQUESTS_MAX) this.#look();
      this.#lookLater();
    });
  }

  #look(): void {
    const { random, world } = this.#options;
    const [latest, ...deposed] = world.leaders().map(({ id }) => world.node(id));
    if (latest === undefined) return;
    if (deposed.length > 0) {
      // These reads open a round of leadership confirmation before the write. A deposed leader must
      // not use that round to confirm the reads that follow the write.
      for (const node of deposed) this.#read(node);
      this.#write(latest);
    } else if (random() < SINGLE_LEADER_READ_PROBABILITY) this.#read(latest);
  }

  #write(node: Node): void {
    const value = keyToBytes(keyOf(`skeptic.${++this.#values}`));
    const put = { kind: "put", key: KEY, value, encoding: "text" } as const;
    this.#ask(node, { kind: "commit", operations: [put] }, {
      onEnd: (answer) => answer?.kind === "applied" && this.#readAtOtherNodes(node),
    });
  }

  #readAtOtherNodes(writer: Node): void {
    const { world, marks } = this.#options;
    const term = writer.status()?.term ?? 0;
    for (const node of world.nodes) {
      if (node === writer || !node.isUp || this.#isOver) continue;
      this.#read(node);
      if (!node.isLeader) continue;
      if (node.status()!.term < term) marks.hit(DEPOSED_LEADER_READ_MARK);
      this.#read(node, "lease");
    }
  }

  #read(node: Node, mode: ReadMode = "linearizable"): void {
    const read = { kind: "read", ...singleKeyRange(KEY), limit: 1, revision: null } as const;
    this.#ask(node, { ...read, isLinearizable: true }, { mode });
  }

  #ask(
    { id: node }: Node,
    request: KvRequest,
    { mode, onEnd }: {
      readonly mode?: ReadMode;
      readonly onEnd?: (answer: KvAnswer | null) => void;
    },
  ): void {
    this.#openCount++;
    this.#options.requests.begin({
      client: "skeptic",
      node,
      request,
      ...(mode === undefined ? {} : { mode }),
      onEnd: (answer) => {
        this.#openCount--;
        onEnd?.(answer);
      },
    });
  }
}

type Node = SimulatedNode<CommandResult>;

/** The key of the probes. Ordinary clients use it too. */
const KEY = keyOf("hot/0");
/**
 * The mean time between two probes. It is short enough to fall between an election and the moment
 * at which the old leader learns of it.
 */
const PROBE_INTERVAL_MS_MEAN = 20;
/** The probability that a probe sends a read when only one node believes that it leads. */
const SINGLE_LEADER_READ_PROBABILITY = 1 / 50;
/**
 * The prober begins no probe while this many of its requests are open. It is high enough that
 * requests stuck at an isolated node do not block those to other nodes.
 */
const OPEN_REQUESTS_MAX = 24;
