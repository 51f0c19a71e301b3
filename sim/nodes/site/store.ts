// One store, from its first start or restore until the next disaster, as an observer of all its
// nodes knows it.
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
// - Neither rule holds after a breach, which breaks Raft's assumptions. The store then only notes
//   whether a term has begun twice.

import {
  type Configuration,
  isVoter,
  type Member,
  type NodeId,
  type NodeStatus,
  RESTORED_INDEX_MIN,
} from "@raftkv/core/raft";
import { RaftHistory } from "../checks/raft_history.ts";
import type { World } from "../world/world.ts";
import { Configurations, type Membership } from "./configurations.ts";

/** Checks leaders and changes of the voters as they happen. */
export class Store {
  /** Its name in messages, which no other store has. */
  readonly name: string;
  /** The URL of its first member, if that began alone and empty. */
  soleFounderUrl: string | null = null;
  readonly configurations: Configurations;
  /** The checker of Raft's invariants for its nodes. */
  readonly history = new RaftHistory();
  /** The members that the operator has given up: removed, replaced, or without their disk. */
  readonly dismissed = new Set<NodeId | null>();
  /** The highest revision that any node has applied. */
  revision = 0;
  /** The revision at which it was restored or recovered; null if it began empty. */
  restoredRevision: number | null = null;
  /** The highest term that has had a leader. */
  term = 0;
  /** Whether all its founders have been seen with a leader. */
  isSetUp = false;
  /** Whether a mistake has broken Raft's assumptions, so that only the weaker promise holds. */
  isBreached = false;
  /** Whether two processes have led in one term. Logs that seem to match may then have different entries. */
  hasTermBegunTwice = false;
  /** The ids under which a data directory has joined it. */
  readonly #claimed = new Set<NodeId>();
  readonly #world: World;
  readonly #leaders = new Map<number, { readonly id: NodeId; readonly run: unknown }>();

  constructor(world: World, first: Configuration) {
    this.#world = world;
    this.name = `the store that began at ${Math.floor(world.nowMs)} ms`;
    this.configurations = new Configurations(first);
  }

  /** Whether the store has a place for this node on a new data directory. */
  awaits({ id, url }: Member): boolean {
    return this.configurations.all.some(({ members, learners }) => {
      const member = members.find((each) => each.id === id);
      if (member === undefined) return false;
      if (!learners.includes(id)) return !this.#claimed.has(id);
      return member.url === url && (member.incarnation === undefined || !this.#claimed.has(id));
    });
  }

  /**
   * Records the state of a node after an event. `run` tells its process from others with its id.
   */
  observe(
    { id, role, term, revision, appliedIndex }: NodeStatus,
    membership: Membership,
    run: unknown = id,
  ): void {
    this.#claimed.add(id);
    this.revision = Math.max(this.revision, revision);
    if (appliedIndex >= RESTORED_INDEX_MIN) this.restoredRevision ??= revision;
    if (role === "leader") this.#checkLeader(id, term, run);
    const before = this.configurations.committed;
    if (this.configurations.observe(membership)) this.#checkChange(before);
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
