// A client that looks for stale reads. An ordinary client seldom reaches a deposed leader before
// that knows of its successor. This one knows every node that believes to lead: it writes through
// the latest leader, and once the write is acknowledged it reads from all others. A node that
// answers without a quorum, or by a lease that has run out, returns the past (I24, I25).

import type { Random } from "@raftkv/core";
import { type CommandResult, keyToBytes } from "@raftkv/core/kv";
import type { ReadMode } from "@raftkv/core/replica";
import { randomExponentialMs } from "../clock/chance.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { KvAnswer, KvRequest } from "../history/mod.ts";
import type { SimulatedNode } from "../cluster/node.ts";
import type { Marks } from "../observe/marks.ts";
import type { ClientRequests } from "./client_requests.ts";
import { keyOf, only } from "./keyspace.ts";

/** Options of a prober. */
export interface StaleReadProberOptions {
  /** The cluster that it distrusts. */
  readonly world: Cluster<CommandResult>;
  /** Source of chance that nothing else draws from. */
  readonly random: Random;
  /** Records the marks that were reached. */
  readonly marks: Marks;
  /** Carries its requests. */
  readonly requests: ClientRequests;
}

/** Marks that a batch of runs must reach. */
export const STALE_READ_MARK = "a deposed leader was asked right after another's write";

/** A client that reads from deposed leaders. */
export class StaleReadProber {
  readonly #options: StaleReadProberOptions;
  #values = 0;
  #openCount = 0;
  #isOver = false;

  /** Creates a prober that is not running yet. */
  constructor(options: StaleReadProberOptions) {
    this.#options = options;
  }

  /** Starts looking for deposed leaders. */
  begin(): void {
    this.#lookLater();
  }

  /** Sends no more requests. */
  settle(): void {
    this.#isOver = true;
  }

  #lookLater(): void {
    const { world, random } = this.#options;
    world.queue.after(randomExponentialMs(random, LOOK_MS_MEAN), () => {
      if (this.#isOver) return;
      if (this.#openCount < OPEN_MAX) this.#look();
      this.#lookLater();
    });
  }

  #look(): void {
    const { random, world } = this.#options;
    const [latest, ...deposed] = world.leaders().map(({ id }) => world.node(id));
    if (latest === undefined) return;
    if (deposed.length > 0) {
      // Rounds that were open when the write came: later requests must not be taken for them.
      for (const node of deposed) this.#read(node);
      this.#write(latest);
    } else if (random() < IDLE_RATE) this.#read(latest);
  }

  #write(node: Node): void {
    const value = keyToBytes(keyOf(`skeptic.${++this.#values}`));
    const put = { kind: "put", key: KEY, value, encoding: "text" } as const;
    this.#ask(node, { kind: "commit", operations: [put] }, {
      onEnd: (answer) => answer?.kind === "applied" && this.#doubtAllBut(node),
    });
  }

  #doubtAllBut(writer: Node): void {
    const { world, marks } = this.#options;
    const term = writer.status()?.term ?? 0;
    for (const node of world.nodes) {
      if (node === writer || !node.isUp || this.#isOver) continue;
      this.#read(node);
      if (!node.isLeader) continue;
      if (node.status()!.term < term) marks.hit(STALE_READ_MARK);
      this.#read(node, "lease");
    }
  }

  #read(node: Node, mode: ReadMode = "linearizable"): void {
    const read = { kind: "read", ...only(KEY), limit: 1, revision: null } as const;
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
const LOOK_MS_MEAN = 20;
/** In how many looks it reads at the only leader. */
const IDLE_RATE = 1 / 50;
/** The limit of open requests. Those at a node that is cut off must leave room to ask others. */
const OPEN_MAX = 24;
