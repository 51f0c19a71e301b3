// How a running node ends. When it is closed, it transfers the leadership, finishes its requests,
// saves its state and releases its parts. After a failure or a conflict of identity, it stops itself.

import {
  decideWhetherNodeMustStop,
  type IdentityDecision,
  type Replica,
  type SecondStoreGuard,
  type StopDecision,
} from "@raftkv/core/replica";
import { writeFence } from "@raftkv/storage";
import { MESH_LIMITS, type SocketMesh } from "@raftkv/transport";
import { sleep } from "../host/clock.ts";
import { explainFence, stopErrorOf, type StoppingNode } from "../membership/stop_errors.ts";
import type { NodeApi, NodeOptions } from "./node_options.ts";
import type { NodePartHookRunner } from "./node_parts.ts";
import type { ReplicaLoop } from "./replica_loop.ts";
import { waitUntilNoLongerFollowed } from "./wait_for_leader.ts";

/**
 * How many times per heartbeat interval a stopping leader asks the members whether they still
 * follow it.
 */
const HANDOVER_POLLS_PER_HEARTBEAT = 4;

/**
 * How long a node that was fenced because of a peer's report stays up before it exits. It is long
 * enough for another handshake, after which the log of that peer also tells the operator what to
 * do.
 */
const EXIT_DELAY_AFTER_FENCE_MS = 2 * MESH_LIMITS.delayMsMax;

/** The parts of the node that is to end. */
interface NodeShutdownOptions<Result> extends NodeOptions<Result> {
  readonly api: NodeApi<Result>;
  readonly replica: Replica<Result>;
  readonly loop: ReplicaLoop<Result>;
  readonly mesh: SocketMesh;
  readonly guard: SecondStoreGuard;
  readonly parts: NodePartHookRunner;
  /** Is aborted when the replica stops. */
  readonly stopped: AbortController;
}

/** Ends a node, once. */
export class NodeShutdown<Result> {
  readonly #options: NodeShutdownOptions<Result>;
  readonly #end = Promise.withResolvers<void>();
  readonly finished: Promise<void> = this.#end.promise;
  #closing: Promise<void> | null = null;
  /** The node calls this after each cycle of the loop. It ends the wait for a condition. */
  onCycle: () => void = () => {};

  constructor(options: NodeShutdownOptions<Result>) {
    this.#options = options;
    // The event `failed` reports the reason, so a program need not wait for `finished`.
    this.finished.catch(() => {});
  }

  /** Waits until the condition holds or the node begins to end, at most for an election timeout. */
  untilEndingOr(holds: () => boolean): Promise<void> {
    return this.#untilCycle(this.#waitDeadlineMs(), () => holds() || this.#closing !== null);
  }

  close(): Promise<void> {
    this.#closing ??= this.#stop();
    return this.#closing;
  }

  async #stop(): Promise<void> {
    const { api, loop, parts } = this.#options;
    const untilMs = this.#waitDeadlineMs();
    await this.#transferLeadership(untilMs);
    await this.#untilCycle(untilMs, () => parts.drain());
    await this.#finishRequests(untilMs);
    try {
      if (!await loop.finish()) throw await loop.failure;
      await api.backups?.flush();
      await api.saveAtStop?.();
    } catch (error) {
      // Handle the failure instead of finishing the orderly stop.
      this.#closing = null;
      return await this.onFailure(error);
    }
    await this.#release();
    this.#options.onEvent({ kind: "stopped" });
    this.#end.resolve();
  }

  /** Returns the time at which the node gives up waiting: one election timeout from now. */
  #waitDeadlineMs(): number {
    const { host, config } = this.#options;
    return host.clock.nowMs() + config.timing.electionTimeoutMsMin;
  }

  /**
   * Transfers the leadership if the node leads any peer, and serves until the others know the new leader:
   * a request that they forward to a stopped node ends with an unknown outcome.
   */
  async #transferLeadership(untilMs: number): Promise<void> {
    const { api, config, host, loop, replica } = this.#options;
    if (!this.#leadsPeers()) return;
    loop.push({ kind: "transfer_leadership", target: null });
    const { id } = replica;
    await this.#untilCycle(untilMs, () => {
      const { leaderId } = replica;
      return !this.#hasPeers() || (leaderId !== null && leaderId !== id);
    });
    await waitUntilNoLongerFollowed({
      isStillFollowed: async (timeoutMs) => {
        const nodes = await Promise.race([
          api.service.memberStatuses({ timeoutMs }).catch(() => []),
          // Once the loop has failed, the status request would never end.
          loop.failure.then(() => []),
        ]);
        return nodes.some(({ member, status }) => member.id !== id && status?.leaderId === id);
      },
      clock: host.clock,
    }, {
      untilMs,
      pauseMs: config.timing.heartbeatMs / HANDOVER_POLLS_PER_HEARTBEAT,
    });
  }

  #hasPeers(): boolean {
    const { mesh, replica } = this.#options;
    return replica.peers.some(({ id }) => mesh.isUp(id));
  }

  #leadsPeers(): boolean {
    return this.#options.replica.role === "leader" && this.#hasPeers();
  }

  /** Refuses new requests, and waits until the pending ones have ended. */
  async #finishRequests(untilMs: number): Promise<void> {
    const { loop, parts, replica } = this.#options;
    parts.stop();
    loop.push({ kind: "stop" });
    await this.#untilCycle(
      untilMs,
      () => !this.#leadsPeers() && replica.pendingCount === 0,
    );
  }

  /** Waits for a cycle after which the condition holds, at the latest until `untilMs`. */
  async #untilCycle(untilMs: number, holds: () => boolean): Promise<void> {
    if (holds()) return;
    const { clock } = this.#options.host;
    await new Promise<void>((resolve) => {
      const timer = clock.setTimer(untilMs - clock.nowMs(), resolve);
      this.onCycle = () => {
        if (!holds()) return;
        this.onCycle = () => {};
        timer.cancel();
        resolve();
      };
    });
  }

  async #release(): Promise<void> {
    const { credentials, host, loop, parts, stopped } = this.#options;
    stopped.abort();
    // A failed loop runs no further cycle, so check a pending wait once more here.
    this.onCycle();
    credentials[Symbol.dispose]();
    await loop.stop();
    await parts.close();
    await host.scheduler.settled();
  }

  onFailure(error: unknown): Promise<void> {
    return this.onIdentityDecision(decideWhetherNodeMustStop({ kind: "failure", error }));
  }

  async onIdentityDecision(decision: IdentityDecision): Promise<void> {
    if (decision.action === "continue" || decision.action === "wait") return;
    // The guard first cuts the replica off from its peers, and then calls back to stop the node.
    if ("witness" in decision.reason) this.#options.guard.fence(decision.reason);
    else await this.stopItself(decision);
  }

  /**
   * Ends the running node because of a failure or a conflict of identity. Only the first such
   * decision takes effect.
   */
  async stopItself(decision: StopDecision): Promise<void> {
    const { api, nodeId, onEvent, parts, url } = this.#options;
    // Even a node that is already closing must stop serving at once, since its store is not the
    // cluster's.
    if ("witness" in decision.reason) {
      api.service.isRemoved = true;
      parts.stop();
    }
    if (this.#closing !== null) return;
    const self = { id: nodeId, url, names: this.#options.config.names };
    const error = stopErrorOf(decision, self);
    this.#closing = this.#windDown(decision, self).catch(() => {});
    onEvent({ kind: "failed", error });
    await this.#closing;
    this.#end.reject(error);
  }

  /**
   * Shuts down a node that stops by itself. A fenced node first marks its data directory, and a
   * former member first finishes its requests. Any other node ends at once.
   */
  async #windDown({ action, reason }: StopDecision, self: StoppingNode): Promise<void> {
    const { clusterId, config: { dataDirectory }, host: { clock, disk: { vfs } } } = this.#options;
    try {
      if (action === "fence") {
        const fence = { clusterId, reason: explainFence(reason, self) };
        if (dataDirectory !== null) await writeFence(dataDirectory, fence, { vfs });
        if ("witness" in reason) await sleep(clock, EXIT_DELAY_AFTER_FENCE_MS);
      } else if (reason.kind === "removed" || reason.kind === "other_directory") {
        this.#options.api.service.isRemoved = true;
        await this.#finishRequests(this.#waitDeadlineMs());
      }
    } finally {
      await this.#release();
    }
  }
}
