// What the simulator knows about one store, by observing all its nodes after each event. A store
// lasts from its first start, restore or recovery until a disaster destroys it. `VirtualCluster`
// feeds this class, which checks two rules.
//
// I1: A term has at most one leader.
//
// I56: A member with its data stays a voter until the operator removes or replaces it.
//
// A violation:
// 1. An empty clone of B starts, and asks to heal.
// 2. The leader replaces B by the clone.
// 3. B has lost its vote although it has its data, which breaks I56.
//
// Exceptions:
// - Neither rule holds after a breach: an operator's mistake that breaks Raft's assumptions, such
//   as starting a node on an old copy of its disk. The class then only records whether two
//   processes have led in one term.

import {
  type Configuration,
  isVoter,
  type Member,
  type NodeId,
  type NodeStatus,
  RESTORED_INDEX_MIN,
} from "@raftkv/core/raft";
import { type RecordedLog, SharedInvariantChecker } from "../checks/raft_history.ts";
import type { World } from "../world/world.ts";
import { ConfigurationTracker, type ObservedConfiguration } from "./configurations.ts";

/**
 * What the simulator knows about one replicated store, from its start until a disaster destroys it.
 * It checks each new leader and each change of the voters.
 */
export class Store {
  /** The unique name of the store, for messages. */
  readonly name: string;
  /** The URL of the first member, if that member bootstrapped the store alone and without data. */
  soleFounderUrl: string | null = null;
  readonly configurations: ConfigurationTracker;
  /** Checks Raft's invariants for the nodes of this store. */
  readonly history: SharedInvariantChecker;
  /**
   * The members that may lose their vote: the operator removes or replaces them, or their disk is
   * lost.
   */
  readonly dismissed = new Set<NodeId | null>();
  /** The highest revision that any node has applied. */
  revision = 0;
  /** The revision at which a restored or recovered store opened; null if it began empty. */
  restoredRevision: number | null = null;
  /** The highest term that has had a leader. */
  term = 0;
  /** Whether all initial members have been seen to know a leader. */
  isSetUp = false;
  /**
   * Whether an operator's mistake has broken Raft's assumptions, so that acknowledged writes may be
   * lost.
   */
  isBreached = false;
  /**
   * Whether two processes have led in one term. Entries with equal index and term may then differ.
   */
  hasTermBegunTwice = false;
  /** The member ids that a node of this store has already used. */
  readonly #claimed = new Set<NodeId>();
  readonly #world: World;
  readonly #leaders = new Map<number, { readonly id: NodeId; readonly run: unknown }>();

  constructor(world: World, first: Configuration, recorded?: RecordedLog) {
    this.history = new SharedInvariantChecker(recorded);
    this.#world = world;
    this.name = `the store that began at ${Math.floor(world.nowMs)} ms`;
    this.configurations = new ConfigurationTracker(first);
  }

  /** The number of terms that have had a leader. */
  get elections(): number {
    return this.#leaders.size;
  }

  /**
   * Whether the store expects a node with this id and URL to start on an empty data directory. A
   * voter's id must be unused. A learner must have its listed URL, and its id must be unused or not
   * yet tied to a directory.
   */
  awaits({ id, url }: Member): boolean {
    return this.configurations.all.some(({ members, learners }) => {
      const member = members.find((each) => each.id === id);
      if (member === undefined) return false;
      if (!learners.includes(id)) return !this.#claimed.has(id);
      return member.url === url && (member.incarnation === undefined || !this.#claimed.has(id));
    });
  }

  /**
   * Records the state of a node after an event. `run` identifies the process, since clones and
   * restarts share an id.
   */
  observe(
    { id, role, term, revision }: NodeStatus,
    membership: ObservedConfiguration,
    run: unknown = id,
  ): void {
    this.#claimed.add(id);
    this.revision = Math.max(this.revision, revision);
    if (role === "leader") this.#checkLeader(id, term, run);
    const before = this.configurations.committed;
    if (this.configurations.observe(membership)) this.#checkChange(before);
  }

  /** Checks that a restored store gets its id only after the raise of its revision (I96). */
  observeOpening({ id, revision, appliedIndex }: NodeStatus, storeId: string | null): void {
    if (appliedIndex < RESTORED_INDEX_MIN) return;
    if (storeId === null) this.restoredRevision = Math.max(this.restoredRevision ?? 0, revision);
    else if (revision < RAISED_REVISION_MIN) {
      this.#world.fail("raise", `${id} serves a restored store at revision ${revision}`);
    }
  }

  #checkLeader(id: NodeId, term: number, run: unknown): void {
    const first = this.#leaders.get(term) ?? { id, run };
    if (first.run !== run && this.isBreached) this.hasTermBegunTwice = true;
    else if (first.id !== id) {
      this.#world.fail("oneLeader", `${first.id} and ${id} lead in term ${term}`);
    }
    this.#leaders.set(term, first);
    this.term = Math.max(this.term, term);
  }

  #checkChange(before: Configuration): void {
    const { committed } = this.configurations;
    const { voters, votersOutgoing, learners } = committed;
    this.#world.note(
      `committed: voters ${voters}; outgoing ${votersOutgoing}; learners ${learners}`,
    );
    const lost = before.voters.find((id) => !isVoter(committed, id) && !this.dismissed.has(id));
    if (lost === undefined || this.isBreached) return;
    this.#world.fail("place", `${lost} has its data, and the voters are now ${voters.join(", ")}`);
  }
}

/** A date in microseconds that even the wrong clocks of a run have passed. */
const RAISED_REVISION_MIN = 1e15;
