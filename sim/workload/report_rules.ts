// Checks the store's version and its memory quota. `kv_workload.ts` adds this observer to each run.
//
// I53: The first command of a log raises the state to the oldest running version or later.
//
// I54: A full store accepts no new key. The limit is the leader's own quota, or the largest quota
// that the replicated state has recorded during this term, whichever is lower.
//
// A violation:
// 1. A client's command waits at a node, which wins the first election.
// 2. The leader appends that command, and then the entry that raises the version.
// 3. The command is applied with the meaning of version 1. That breaks I53.
//
// Exceptions:
// - I54 is not checked under a leader that has no quota of its own. Such a leader may admit
//   commands before it has applied the entry with the quotas of the others.

import { invariant, OLDEST_RUNNING_VERSION } from "@raftkv/core";
import type { CommandResult, KvStateMachine } from "@raftkv/core/kv";
import type { Entry, NodeId } from "@raftkv/core/raft";
import type { Cluster } from "../cluster/cluster.ts";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { SimulationObserver } from "../observe/observer.ts";

/**
 * Checks the rules about state versions (I53) and quotas (I54) when the first node applies an
 * entry.
 */
export class VersionAndQuotaChecker implements Partial<SimulationObserver> {
  readonly #world: Cluster<CommandResult>;
  /** The quota of the leader of each term. */
  readonly #quotas = new Map<number, number>();
  /** The store's size and quota after the last checked entry. */
  #last = { index: 0, term: 0, keys: 0, recordBytes: 0, quotaBytes: Infinity };
  /** The largest quota that the state has had in the term of the last entry. */
  #termQuotaBytes = Infinity;

  constructor(world: Cluster<CommandResult>) {
    this.#world = world;
  }

  onStepped({ id }: ObservableNode): void {
    const { replica, report } = this.#world.node(id);
    if (replica?.role === "leader") this.#quotas.set(replica.term, report?.quotaBytes ?? Infinity);
  }

  onCarriedOut(id: NodeId, { index, term }: Entry): void {
    const before = this.#last;
    if (index <= before.index) return;
    const { version, size: keys, memory, quotaBytes } = this.#world.node(id)
      .machine as KvStateMachine;
    this.#last = { index, term, keys, recordBytes: memory.records, quotaBytes };
    invariant(
      version >= OLDEST_RUNNING_VERSION.state,
      "I53 versions: the entry that raises the version precedes all other commands",
      () => ({ id, index, version }),
    );
    this.#termQuotaBytes = Math.max(
      before.quotaBytes,
      term > before.term ? 0 : this.#termQuotaBytes,
    );
    // A leader without a quota of its own may admit commands before it has applied the entry that
    // records the other members' quotas.
    const ownBytes = this.#quotas.get(term) ?? Infinity;
    const limitBytes = ownBytes === Infinity ? ownBytes : Math.min(ownBytes, this.#termQuotaBytes);
    invariant(
      keys <= before.keys || before.recordBytes < limitBytes,
      "I54 quota: a full store takes no new key",
      () => ({ before, after: this.#last, limitBytes }),
    );
  }
}
