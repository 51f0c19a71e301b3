// Proposes the periodic commands of the state machine, such as the expiry of leases, on the leader.

import type { Term } from "../../raft/ids.ts";
import type { Instant } from "../../raft/instant.ts";
import type { RaftNode } from "../../raft/node.ts";
import type { Random } from "../../random.ts";
import type { Proposals } from "./proposals.ts";
import type { LeaderTime, StateMachine } from "../state_machine.ts";

type RaftNodeView = Pick<RaftNode<unknown>, "heartbeatDueMs">;

/**
 * Calls the state machine's `maintenance` on the leader, and proposes the commands that it returns.
 * The regular calls coincide with heartbeats, so that a leader wakes once for both.
 */
export class MaintenanceCommandProposer {
  readonly #machine: StateMachine<unknown>;
  readonly #node: RaftNodeView;
  readonly #random: Random;
  #dueMs = -Infinity;
  /**
   * Whether the last call of `maintenance` returned a command. The next call then follows at once,
   * since more may be due.
   */
  #hadWork = false;
  #owesCall = false;

  /** Nothing is ever due if the state machine has no `maintenance`. */
  constructor(
    machine: StateMachine<unknown>,
    { node, random }: { readonly node: RaftNodeView; readonly random: Random },
  ) {
    this.#random = random;
    this.#machine = machine;
    this.#node = node;
  }

  /** When `maintenance` is next called, or infinity if the state machine does not have it. */
  get dueMs(): number {
    return this.#machine.maintenance === undefined ? Infinity : this.#dueMs;
  }

  /** Makes the next call of `maintenance` due at once, instead of at the next heartbeat. */
  wake(): void {
    this.#dueMs = -Infinity;
  }

  /** Notes that the next call of `maintenance` must follow the pending command without a timer. */
  oweCall(): void {
    this.#owesCall = true;
  }

  /** Returns true once for an owed call, as soon as no command is pending. */
  takeOwedCall({ isOwnPending }: Pick<Proposals<unknown>, "isOwnPending">): boolean {
    if (isOwnPending || !this.#owesCall) return false;
    this.#owesCall = false;
    return true;
  }

  /** Proposes the maintenance command that is due, unless the previous one is still pending. */
  flush(
    proposals: Pick<Proposals<unknown>, "isOwnPending" | "addOwn">,
    { term, now: { monotonicMs, wallMs }, isShortOfRoom = false, members }: {
      readonly term: Term;
      readonly now: Instant;
      readonly isShortOfRoom?: boolean;
      readonly members?: () => Omit<LeaderTime, "term" | "timeMs" | "isShortOfRoom" | "random">;
    },
  ): void {
    if (monotonicMs < this.#dueMs && !this.#hadWork) return;
    // This time must advance also while the last command is pending, or the host would call the
    // replica in a busy loop.
    this.#dueMs = this.#node.heartbeatDueMs;
    if (proposals.isOwnPending) return;
    const time = { term, timeMs: wallMs, isShortOfRoom, random: this.#random, ...members?.() };
    const payload = this.#machine.maintenance?.(time) ?? null;
    this.#hadWork = payload !== null;
    // Copy the payload: the log keeps it, and the state machine may reuse its buffer.
    if (payload !== null) proposals.addOwn(new Uint8Array(payload));
  }
}
