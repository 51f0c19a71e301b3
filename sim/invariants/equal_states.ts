// I13: State machines that have applied the same entries have the same hash, and write the same
// snapshot. An installed snapshot equals the one that was written at its index.
//
// I26: They are also at the same revision, and the revision of a running node never decreases.
//
// A violation:
// 1. A command reads the local clock while it is applied.
// 2. Two nodes apply it at different times, and store different values.
// 3. Their hashes differ at the next index that is compared.
//
// Exceptions:
// - Nothing is checked once a test has made a state wrong on purpose. Among whole nodes, that holds
//   from the moment at which `flipped-bit` begins.
// - A machine without a hash is compared only by its snapshots and revisions.
// - Revisions are not checked while a machine has installed a snapshot that its node's status does
//   not show yet. The revision and the applied index then belong to different states.

import { invariant } from "@raftkv/core";
import type { Entry, LogIndex, NodeId, SnapshotMeta } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeStatusChange, Rule } from "./rule.ts";

/**
 * State hashes are compared at every index that is a multiple of this. That is enough, because a
 * hash covers all earlier entries.
 */
const HASH_CHECK_INTERVAL_ENTRIES = 8;

/** Compares the hashes, snapshots and revisions of all state machines (I13, I26). */
export class EqualStatesRule implements Rule {
  readonly #node: (id: NodeId) => ObservableNode | undefined;
  readonly #mayStatesDiffer: () => boolean;
  readonly #hashes = new Map<LogIndex, string>();
  readonly #revisions = new Map<LogIndex, number>();
  readonly #digests = new Map<LogIndex, string>();
  /** The last index of each installed snapshot that its node's status does not show yet. */
  readonly #ahead = new Map<NodeId, LogIndex>();

  /**
   * @param mayStatesDiffer Returns whether a test has made a state wrong on purpose, which turns
   * the checks off.
   */
  constructor(
    node: (id: NodeId) => ObservableNode | undefined,
    mayStatesDiffer: () => boolean = () => false,
  ) {
    this.#node = node;
    this.#mayStatesDiffer = mayStatesDiffer;
  }

  onCarriedOut(id: NodeId, { index }: Entry): void {
    if (index % HASH_CHECK_INTERVAL_ENTRIES !== 0 || this.#mayStatesDiffer()) return;
    const hash = this.#node(id)?.stateHash ?? null;
    if (hash === null) return;
    const known = this.#hashes.get(index) ?? hash;
    invariant(
      known === hash,
      "I13 equal states: equal logs give equal states",
      () => ({ id, index, hash, known }),
    );
    this.#hashes.set(index, hash);
  }

  onSnapshot({ id }: ObservableNode, { last: { index }, digest }: SnapshotMeta): void {
    if (this.#mayStatesDiffer()) return;
    const known = this.#digests.get(index) ?? digest;
    invariant(
      known === digest,
      "I13 equal states: equal logs give equal snapshots",
      () => ({ id, index, digest, known }),
    );
    this.#digests.set(index, digest);
  }

  onInstalled({ id }: ObservableNode, { last: { index }, digest }: SnapshotMeta): void {
    if (this.#mayStatesDiffer()) return;
    invariant(
      (this.#digests.get(index) ?? digest) === digest,
      "I13 equal states: a snapshot that is installed is one that was made",
      () => ({ id, index, digest, known: this.#digests.get(index) }),
    );
    this.#ahead.set(id, index);
  }

  onCrashed(id: NodeId): void {
    this.#ahead.delete(id);
  }

  onStepped({ now: { status }, before }: NodeStatusChange): void {
    const { appliedIndex, revision, id } = status;
    if (appliedIndex < (this.#ahead.get(id) ?? 0) || this.#mayStatesDiffer()) return;
    this.#ahead.delete(id);
    invariant(
      before === null || revision >= before.status.revision,
      "I26 revisions: a revision never goes back",
      () => ({ id, revision, before: before?.status.revision }),
    );
    if (before !== null && before.status.appliedIndex === appliedIndex) return;
    const known = this.#revisions.get(appliedIndex) ?? revision;
    invariant(
      known === revision,
      "I26 revisions: equal logs give equal revisions",
      () => ({ id, appliedIndex, revision, known }),
    );
    this.#revisions.set(appliedIndex, revision);
  }
}
