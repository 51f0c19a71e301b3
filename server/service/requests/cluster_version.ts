// Keeps the commands of a newer release out of the log until every member can read them.

import { ApiError, FAILURES } from "@raftkv/core";
import { type KvStateMachine, STATE_VERSIONS } from "@raftkv/core/kv";
import type { NodeId } from "@raftkv/core/raft";
import type { Replica } from "@raftkv/core/replica";
import { VERSION_EXTENDED, VERSION_REPORTS } from "@raftkv/transport";
import type { Host } from "../../host/host.ts";
import type { Callbacks, TimeLimit } from "../services.ts";

/**
 * The parts of a node from which `ClusterVersionTracker` learns the versions of the state and of the members.
 */
export interface ClusterVersionTrackerOptions {
  readonly host: Host;
  readonly machine: Pick<KvStateMachine, "isExtended" | "version">;
  readonly replica: Pick<Replica<unknown>, "id" | "leaderId" | "members" | "reports">;
  /** Returns the protocol version of the link to a peer; 0 if it is not open. */
  readonly protocolVersionWith: (peer: NodeId) => number;
}

/** A write that waits until the cluster has reached the version that it needs. */
interface WaitingWrite extends Callbacks<TimeLimit> {
  readonly version: number;
  readonly sinceMs: number;
  readonly timeoutMs: number;
}

/** The maximum number of writes that may wait for a cluster version. */
const WAITING_WRITES_MAX = 256;

/** The version of the cluster, as one node sees it. */
export class ClusterVersionTracker {
  readonly #options: ClusterVersionTrackerOptions;
  readonly #waiting = new Set<WaitingWrite>();

  constructor(options: ClusterVersionTrackerOptions) {
    this.#options = options;
  }

  /**
   * Returns the members that have not confirmed that they can read version 2: they are
   * disconnected, or run an older release.
   */
  readonly outdatedMembers = (): readonly string[] => {
    const { machine, replica, protocolVersionWith } = this.#options;
    if (machine.isExtended) return [];
    return replica.members.map(({ id }) => id).filter((id) =>
      id !== replica.id && protocolVersionWith(id) < VERSION_EXTENDED
    );
  };

  /**
   * Returns the `members_outdated` failure for a command that needs version 2; null if every member
   * can read it.
   */
  readonly outdatedFailure = (): ApiError | null => {
    const outdated = this.outdatedMembers();
    return outdated.length === 0 ? null : membersOutdatedError(outdated);
  };

  /**
   * Whether the cluster is below the version that adds expiry deadlines, although no member
   * prevents the upgrade.
   */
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
   * Waits until the node has applied a cluster version, and calls back with the remaining timeout.
   * A new cluster commits its version when its last member has connected. The wait fails in the
   * first cycle after half of the timeout, so that the error reaches the client before its own
   * timer fires.
   */
  await(version: number, { timeoutMs }: TimeLimit, callbacks: Callbacks<TimeLimit>): void {
    if (this.#waiting.size >= WAITING_WRITES_MAX) {
      return callbacks.reject(new ApiError("overloaded"));
    }
    this.#waiting.add({
      ...callbacks,
      version,
      sinceMs: this.#options.host.clock.nowMs(),
      timeoutMs,
    });
  }

  /**
   * Resolves the waits whose version is reached, and fails those that have timed out. Call it after
   * each cycle of the replica's loop.
   */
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

  /** Fails all waits with `stopping`. Called when the node shuts down. */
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
