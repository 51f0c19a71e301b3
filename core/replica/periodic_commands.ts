// Proposes the periodic commands of the state machine, such as the expiry of leases, on the leader.

import type { Term } from "../raft/ids.ts";
import type { Instant } from "../raft/instant.ts";
import type { RaftNode } from "../raft/node.ts";
import type { Random } from "../random.ts";
import type { Proposals } from "./proposals.ts";
import type { LeaderTime, StateMachine } from "./state_machine.ts";

type Leader = Pick<RaftNode<unknown>, "heartbeatDueMs">;

/** The schedule of the periodic commands. It follows the heartbeats, so that a leader wakes once for both. */
export class PeriodicCommands {
  readonly #machine: StateMachine<unknown>;
  readonly #node: Leader;
  readonly #random: Random;
  #dueMs = -Infinity;
  /** Whether the last call returned a command. The next call then follows at once: more may be due. */
  #hadWork = false;

  /** Creates a schedule. It stays empty if the machine has no `maintenance`. */
  constructor(
    machine: StateMachine<unknown>,
    { node, random }: { readonly node: Leader; readonly random: Random },
  ) {
    this.#random = random;
    this.#machine = machine;
    this.#node = node;
  }

  /** The time of the next call, or infinity if the machine has no `maintenance`. */
  get dueMs(): number {
    return this.#machine.maintenance === undefined ? Infinity : this.#dueMs;
  }

  /** Makes the next call due at once, instead of at the next heartbeat. */
  wake(): void {
    this.#dueMs = -Infinity;
  }

  /** Proposes the command that is due, if the last one has ended. */
  flush(
    proposals: Pick<Proposals<unknown>, "isOwnPending" | "addOwn">,
    { term, now: { monotonicMs, wallMs }, isShortOfRoom = false, members }: {
      readonly term: Term;
      readonly now: Instant;
      readonly isShortOfRoom?: boolean;
      readonly members?: () => Pick<
        LeaderTime,
        "stateVersion" | "machineVersion" | "quorumTime" | "quotaBytes" | "quotas"
      >;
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
    // The log keeps the array, and the machine may reuse its own.
    if (payload !== null) proposals.addOwn(new Uint8Array(payload));
  }
}
