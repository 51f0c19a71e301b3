// Keeps the commands of a newer release out of the log until every member reads them.

import { ApiError, FAILURES } from "@raftkv/core";
import { type KvStateMachine, STATE_VERSIONS } from "@raftkv/core/kv";
import type { NodeId } from "@raftkv/core/raft";
import type { Replica } from "@raftkv/core/replica";
import { VERSION_EXTENDED, VERSION_REPORTS } from "@raftkv/transport";
import type { Host } from "../../host/host.ts";
import type { Callbacks, TimeLimit } from "../services.ts";

/** The parts of a node that know versions. */
export interface ClusterVersionOptions {
  readonly host: Host;
  readonly machine: Pick<KvStateMachine, "isExtended" | "version">;
  readonly replica: Pick<Replica<unknown>, "id" | "leaderId" | "members" | "reports">;
  /** Returns the protocol version of the link to a peer; 0 if it is not open. */
  readonly protocolVersionWith: (peer: NodeId) => number;
}

/** A write that waits for a version. */
interface Waiting extends Callbacks<TimeLimit> {
  readonly version: number;
  readonly sinceMs: number;
  readonly timeoutMs: number;
}

/** The most writes that wait. */
const WAITING_MAX = 256;

/** The version of the cluster, as one node sees it. */
export class ClusterVersion {
  readonly #options: ClusterVersionOptions;
  readonly #waiting = new Set<Waiting>();

  constructor(options: ClusterVersionOptions) {
    this.#options = options;
  }

  /** Returns the members that have not said that they read version 2: they are away, or run an older release. */
  readonly outdatedMembers = (): readonly string[] => {
    const { machine, replica, protocolVersionWith } = this.#options;
    if (machine.isExtended) return [];
    return replica.members.map(({ id }) => id).filter((id) =>
      id !== replica.id && protocolVersionWith(id) < VERSION_EXTENDED
    );
  };

  /** Returns the failure of a command of version 2, or null if every member reads it. */
  readonly outdatedFailure = (): ApiError | null => {
    const outdated = this.outdatedMembers();
    return outdated.length === 0 ? null : membersOutdatedError(outdated);
  };

  /** Whether the cluster lacks the version of deadlines, although no member stands in its way. */
  readonly isUpgrading = (): boolean => {
    const { machine, replica, protocolVersionWith } = this.#options;
    const { deadlines } = STATE_VERSIONS;
    return machine.version < deadlines &&
      replica.members.every(({ id }) =>
        (id === replica.id || protocolVersionWith(id) >= VERSION_REPORTS) &&
        (replica.reports.get(id)?.stateVersion ?? deadlines) >= deadlines
      );
  };

  /**
   * Calls back with the remaining time once the node has applied a version. A new cluster commits it when
   * its last member has connected. The wait takes half of the time at most, so that the reason reaches a
   * client whose own timer runs.
   */
  await(version: number, { timeoutMs }: TimeLimit, callbacks: Callbacks<TimeLimit>): void {
    if (this.#waiting.size >= WAITING_MAX) return callbacks.reject(new ApiError("overloaded"));
    this.#waiting.add({
      ...callbacks,
      version,
      sinceMs: this.#options.host.clock.nowMs(),
      timeoutMs,
    });
  }

  /** Ends the waits that are over; to be called after each cycle of the replica. */
  onCycle(): void {
    if (this.#waiting.size === 0) return;
    for (const waiting of this.#waiting) {
      const { version, sinceMs, timeoutMs } = waiting;
      const leftMs = sinceMs + timeoutMs - this.#options.host.clock.nowMs();
      const isReached = this.#options.machine.version >= version;
      if (!isReached && leftMs > timeoutMs / 2) continue;
      this.#waiting.delete(waiting);
      if (isReached) waiting.resolve({ timeoutMs: Math.max(1, leftMs) });
      else waiting.reject(this.#failureBefore(version));
    }
  }

  /** Ends all waits: the node stops. */
  stop(): void {
    for (const { reject } of this.#waiting) reject(new ApiError("stopping"));
    this.#waiting.clear();
  }

  #failureBefore(version: number): ApiError {
    const { replica } = this.#options;
    const outdated = replica.members.map(({ id }) => id)
      .filter((id) => (replica.reports.get(id)?.stateVersion ?? 0) < version);
    const hasLeader = replica.leaderId !== null;
    return hasLeader && outdated.length > 0
      ? membersOutdatedError(outdated)
      : new ApiError("no_leader");
  }
}

function membersOutdatedError(outdated: readonly string[]): ApiError {
  return new ApiError(
    "members_outdated",
    `${FAILURES.members_outdated.meaning} Not so: ${outdated.join(", ")}.`,
  );
}
