// A simulated client that follows one watch. It polls a node's state machine with the store's real
// `WatchCursor`, slowly or quickly. It reconnects to a random node when its node crashes, and at
// times without cause. So the watch has to resume across failures, snapshots and compactions.
//
// `kv_workload.ts` creates the watchers, and `../history/watch.ts` checks the messages that they
// record (I27).

import type { Random } from "@raftkv/core";
import {
  type CommandResult,
  WatchCursor,
  type WatchNotice,
  type WatchScope,
  type WatchSource,
} from "@raftkv/core/kv";
import type { StateMachine } from "@raftkv/core/replica";
import type { Cluster } from "../cluster/cluster.ts";
import type { Moment, WatchedMessage, WatchRecord } from "../history/mod.ts";
import type { SimulatedNode } from "../cluster/node.ts";
import type { Marks } from "../observe/marks.ts";

interface WatcherOptions {
  readonly world: Cluster<CommandResult>;
  /** The workload's random generator, which the cluster and the faults do not use. */
  readonly random: Random;
  /** Counts coverage marks: the situations that a batch of runs must reach. */
  readonly marks: Marks;
  /** Returns a new moment of the history, which orders a message among the clients' operations. */
  readonly moment: () => Moment;
}

/** The keys that a watcher follows, its first revision, and the time between its polls. */
interface WatcherPlan extends WatchScope {
  readonly name: string;
  /** The first requested revision. */
  readonly revision: number;
  /** The mean time between two polls, in milliseconds. */
  readonly pauseMs: number;
}

/** One watch, as its client sees it. */
export class Watcher {
  readonly #options: WatcherOptions;
  readonly #plan: WatcherPlan;
  readonly #messages: WatchedMessage[] = [];
  #cursor: WatchCursor;
  /** The first revision that the client has not received. The watch resumes from this revision. */
  #nextRevision: number;
  #node: SimulatedNode<CommandResult> | null = null;
  #life = 0;
  #isOver = false;

  /** Creates the watcher, and schedules its first poll. */
  constructor(plan: WatcherPlan, options: WatcherOptions) {
    this.#options = options;
    this.#plan = plan;
    this.#cursor = new WatchCursor(plan, plan.revision);
    this.#nextRevision = plan.revision;
    this.#lookLater();
  }

  /**
   * Ends the watch, and returns its record. It first reads the remaining events from `machine`,
   * which must have applied the whole log.
   */
  finish(machine: StateMachine<unknown>): WatchRecord {
    this.#isOver = true;
    const source = machine as unknown as WatchSource;
    const take = () => this.#take(source, Infinity);
    for (let notice = take(); notice !== null; notice = take()) this.#note(notice, "the end");
    const { name, revision, kinds, start, end } = this.#plan;
    const endRevision = source.revision;
    return { name, revision, kinds, start, end, messages: this.#messages, endRevision };
  }

  #lookLater(): void {
    const { world, random } = this.#options;
    world.queue.after(this.#plan.pauseMs * 2 * random(), () => {
      if (this.#isOver) return;
      this.#look();
      this.#lookLater();
    });
  }

  #look(): void {
    const { random } = this.#options;
    const node = this.#node;
    const isGone = node === null || !node.isUp || node.life !== this.#life;
    if (isGone || random() < 0.02) return this.#connect();
    if (node.isPaused) return;
    const source = node.machine as unknown as WatchSource;
    for (let taken = 0; taken < NOTICES_PER_POLL_MAX; taken++) {
      const notice = this.#take(source);
      if (notice === null) break;
      this.#note(notice, node.id);
    }
    const bookmark = random() < 0.2 ? this.#cursor.bookmark(source) : null;
    if (bookmark !== null) this.#note(bookmark, node.id);
  }

  /**
   * Connects to a random running node, which may be behind the revision that the watch has reached.
   */
  #connect(): void {
    const { world, random, marks } = this.#options;
    const up = world.nodes.filter(({ isUp }) => isUp);
    const node = up[Math.floor(random() * up.length)];
    if (node === undefined) return;
    const isElsewhere = this.#node !== null && this.#node !== node && this.#messages.length > 0;
    if (isElsewhere) marks.hit("a watch went on at another node");
    this.#node = node;
    this.#life = node.life;
    this.#cursor = new WatchCursor(this.#plan, this.#nextRevision);
    if ((node.machine?.revision ?? 0) + 1 < this.#nextRevision) {
      marks.hit("a watch came to a node that was behind it");
    }
  }

  #take(source: WatchSource, steps: number = CURSOR_STEPS_PER_CALL_MAX): WatchNotice | null {
    return this.#cursor.take(source, steps) ??
      (this.#cursor.next <= source.revision ? this.#cursor.bookmark(source) : null);
  }

  #note(notice: WatchNotice, node: string): void {
    const { moment, marks } = this.#options;
    this.#messages.push({ ...notice, at: moment(), node });
    this.#nextRevision = notice.revision + 1;
    if (notice.kind !== "compacted") return;
    marks.hit("a watch was told that the past is compacted");
    this.#cursor = new WatchCursor(this.#plan, this.#nextRevision);
  }
}

const NOTICES_PER_POLL_MAX = 16;
/**
 * The most work that the cursor may do in one call. It is small, so that reading one revision often
 * takes several polls, with a crash or a compaction between them.
 */
const CURSOR_STEPS_PER_CALL_MAX = 16;
