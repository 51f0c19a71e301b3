// Checks two rules about what members report to the leader: the state version that they support,
// and their memory quota. `kv_workload.ts` adds this observer to each run.
//
// I53: The state machine moves to a new version only when all members report that they support it.
//
// I54: A full store accepts no new key. The limit is the leader's own quota, or the largest quota
// that the replicated state has recorded during this term, whichever is lower.
//
// A violation:
// 1. A and B are upgraded, while C still reports the old version.
// 2. The leader raises the version of the state.
// 3. C cannot apply the entries that follow. That breaks I53.
//
// Exceptions:
// - Versions up to 2 are not checked. The first use of a feature of version 2 moves the state to
//   that version, without any report.
// - I54 is not checked under a leader that has no quota of its own. Such a leader may admit
//   commands before it has applied the entry with the quotas of the others.

import { invariant } from "@raftkv/core";
import { type CommandResult, type KvStateMachine, STATE_VERSIONS } from "@raftkv/core/kv";
import type { Entry, NodeId } from "@raftkv/core/raft";
import type { Cluster } from "../cluster/cluster.ts";
import type { Marks } from "../observe/marks.ts";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { SimulationObserver } from "../observe/observer.ts";

/** The coverage mark for an upgrade of the state from version 2 in the middle of a run. */
export const UPGRADE_COVERAGE_MARK = "a store with tokens or Deno KV was upgraded";

/**
 * Checks the rules about state versions (I53) and quotas (I54) when the first node applies an
 * entry.
 */
export class VersionAndQuotaChecker implements Partial<SimulationObserver> {
  readonly #world: Cluster<CommandResult>;
  readonly #marks: Marks;
  /** The quota of the leader of each term. */
  readonly #quotas = new Map<number, number>();
  /** The store's version, size and quota after the last checked entry. */
  #last = { index: 0, term: 0, version: 0, keys: 0, recordBytes: 0, quotaBytes: Infinity };
  /** The largest quota that the state has had in the term of the last entry. */
  #termQuotaBytes = Infinity;

  constructor(world: Cluster<CommandResult>, marks: Marks) {
    this.#world = world;
    this.#marks = marks;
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
    this.#last = { index, term, version, keys, recordBytes: memory.records, quotaBytes };
    if (version > Math.max(before.version, STATE_VERSIONS.extended)) {
      this.#checkVersion(id, version);
      if (before.version === STATE_VERSIONS.extended) this.#marks.hit(UPGRADE_COVERAGE_MARK);
    }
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

  #checkVersion(id: NodeId, version: number): void {
    const older = this.#world.node(id).configuration!.members
      .filter((member) => (this.#world.node(member.id).report?.stateVersion ?? 0) < version);
    invariant(
      older.length === 0,
      "I53 versions: a version begins only when all members support it",
      () => ({ version, older }),
    );
  }
}
