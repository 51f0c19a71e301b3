// Observes a simulated run, and records the true time at which each entry was appended and first
// applied. True time is the simulator's own time, which no node can read.
//
// `kv_workload.ts` hands these records to the checks of leases and deadlines in `../history/`. They
// ask how long a lease really lasted, and which date the system clocks of a majority had reached
// when a key expired.

import type { CommandResult } from "@raftkv/core/kv";
import type { Configuration, Entry, NodeId } from "@raftkv/core/raft";
import { SIMULATION_START_DATE_MS } from "../clock/clock.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { JournalEntry, SystemClocks } from "../history/mod.ts";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { SimulationObserver } from "../observe/observer.ts";

/** Records the true times of the entries and configurations of one run. */
export class TrueTimeRecorder implements Partial<SimulationObserver>, SystemClocks {
  readonly epochMs: number = SIMULATION_START_DATE_MS;
  readonly #world: Cluster<CommandResult>;
  /** The true time of each node's last input. The node read its clocks at that time. */
  readonly #inputMs = new Map<NodeId, number>();
  /** The true time at which the leader of each term appended each entry. */
  readonly #appendedMs = new Map<number, Map<number, number>>();
  /** The true time at which the first node applied each entry. */
  readonly #appliedMs = new Map<number, number>();
  /** The first and the last true time at which a leader used each configuration. */
  readonly #used = new Map<Configuration, { readonly fromMs: number; toMs: number }>();

  constructor(world: Cluster<CommandResult>) {
    this.#world = world;
  }

  onTold({ id }: ObservableNode): void {
    this.#inputMs.set(id, this.#world.queue.nowMs);
  }

  onReceived(node: ObservableNode): void {
    this.onTold(node);
  }

  onStarted(node: ObservableNode): void {
    this.onTold(node);
  }

  onStepped({ id }: ObservableNode): void {
    const { replica } = this.#world.node(id);
    if (replica?.role !== "leader") return;
    const { nowMs } = this.#world.queue;
    const appended = this.#appendedMs.get(replica.term) ?? new Map<number, number>();
    this.#appendedMs.set(replica.term, appended);
    for (let index = replica.status().lastIndex; index > 0 && !appended.has(index); index--) {
      appended.set(index, this.#inputMs.get(id) ?? 0);
    }
    const used = this.#used.get(replica.configuration);
    if (used === undefined) this.#used.set(replica.configuration, { fromMs: nowMs, toMs: nowMs });
    else used.toMs = nowMs;
  }

  onApplied(_id: NodeId, { index }: Entry): void {
    if (!this.#appliedMs.has(index)) this.#appliedMs.set(index, this.#world.queue.nowMs);
  }

  /** Returns the true time at which the leader appended an entry. */
  trueMsOf({ term, index }: JournalEntry): number {
    return Math.floor(this.epochMs + this.#appendedMs.get(term)!.get(index)!) - this.epochMs;
  }

  majorityMs(fromIndex: number, toIndex: number): number {
    const fromMs = this.#appliedMs.get(fromIndex)!;
    const toMs = this.#appliedMs.get(toIndex)!;
    const majorityOf = (voters: readonly NodeId[]) => {
      const shown = voters.map((id) => this.#world.node(id).clock.latestSystemMs(fromMs, toMs));
      return shown.sort((a, b) => b - a)[voters.length >> 1] ?? Infinity;
    };
    const dates = [...this.#used]
      .filter(([, used]) => used.fromMs <= toMs && used.toMs >= fromMs)
      .map(([{ voters, votersOutgoing }]) => Math.min(...[voters, votersOutgoing].map(majorityOf)));
    return Math.max(...dates);
  }
}
