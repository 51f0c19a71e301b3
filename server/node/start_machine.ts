/**
 * Starts a node that replicates a state machine of the program that runs it.
 *
 * @module
 */

import type { Hono } from "hono";
import { ApiError, invariant, LIMITS } from "@raftkv/core";
import type { StateMachine } from "@raftkv/core/replica";
import type { NodeConfig } from "../config/config.ts";
import { newResponse } from "../http/adapter.ts";
import { createProbeApp } from "../http/app.ts";
import { memberRoutes } from "../http/member_routes.ts";
import type { ClientSocket } from "../listener/client_socket.ts";
import { healthOf } from "../service/health.ts";
import { NodeService, type NodeServiceOptions } from "./node_service.ts";
import { catchingUpFailure, stateLostFailure } from "../service/refusals.ts";
import type { RunningNode } from "./running_node.ts";
import { type StartOptions, startReplicated } from "./start_node.ts";
import { replyProbe, whyNotReady } from "../http/cluster_handlers.ts";
import { systemHost } from "../host/system_host.ts";

/** The longest time that a call may take. */
export interface MachineLimit {
  /** Milliseconds from the call to its end. */
  readonly timeoutMs: number;
}

/** A node that replicates a state machine. */
export interface MachineNode<Result> {
  /** The node itself. */
  readonly node: RunningNode;

  /**
   * Proposes a command, on whichever node leads, and resolves to its result.
   *
   * @throws {ApiError} if the command is too large, or has no result in time; `outcome` says whether it
   *   was applied
   */
  propose(payload: Uint8Array, limit: MachineLimit): Promise<Result>;

  /**
   * Resolves when the machine shows every command that had a result before the call.
   *
   * @throws {ApiError} if that takes longer than the limit
   */
  readable(limit: MachineLimit): Promise<void>;

  /**
   * Checks that the machine shows a state of the cluster that may be old, but is no older than before
   * the node's start.
   *
   * @throws {ApiError} if the node has not caught up since its start, or lost its state to damage
   */
  requireState(): void;

  /**
   * Resolves when {@linkcode MachineNode.requireState} no longer throws.
   *
   * @throws {ApiError} if that takes too long, or the node lost its state to damage
   */
  awaitState(limit: MachineLimit): Promise<void>;
}

/**
 * Starts a node with a machine that no command was applied to yet.
 *
 * @throws as {@linkcode startNode}
 */
export async function startMachine<Result>(
  machine: StateMachine<Result>,
  config: NodeConfig,
  options: StartOptions = {},
): Promise<MachineNode<Result>> {
  const createService = (given: NodeServiceOptions<Result>) => new MachineService(given);
  const node = await startReplicated({ machine, createService }, config, {
    ...options,
    host: systemHost,
  });
  const { service } = node;
  return {
    node,
    propose: (payload, limit) => service.propose(payload, limit),
    readable: (limit) => service.readable(limit),
    requireState: () => service.requireState(),
    awaitState: (limit) => service.awaitState(limit),
  };
}

/** A node without peers sends no message, so its commands need only fit in a record of the log. */
const LONE_PAYLOAD_BYTES_MAX = LIMITS.segmentBytesMax - 1_024;

/** Takes commands and queries from the program alone. Over HTTP the node serves only health and members. */
class MachineService<Result> extends NodeService<Result>
  implements Omit<MachineNode<Result>, "node"> {
  readonly app: Hono;

  constructor(options: NodeServiceOptions<Result>) {
    super(options);
    this.app = createProbeApp("route_not_found", options);
    this.app.route("/", memberRoutes(this, options.credentials));
    this.app.all("/readyz", async (c) => {
      return replyProbe(c, await whyNotReady(this, (limit) => this.readable(limit)));
    });
    this.app.all("/health", (c) => {
      const health = healthOf(this);
      return newResponse(c, {
        status: health.status === "ok" ? 200 : 503,
        headers: { "content-type": "application/json" },
        body: JSON.stringify(health),
      });
    });
  }

  async propose(payload: Uint8Array, limit: MachineLimit): Promise<Result> {
    const bytesMax = this.members().length === 1 ? LONE_PAYLOAD_BYTES_MAX : LIMITS.payloadBytesMax;
    if (payload.length > bytesMax) {
      throw new ApiError("body_too_large", `The command is larger than ${bytesMax} bytes.`);
    }
    const reply = await this.replyTo(limit, (requestId, deadlineMs) => ({
      kind: "propose",
      ...{ requestId, payload, deadlineMs },
    }));
    invariant(reply.kind === "applied", "a proposal ends in a result");
    return reply.result;
  }

  async readable(limit: MachineLimit): Promise<void> {
    await this.replyTo(limit, (requestId, deadlineMs) => ({
      kind: "read",
      mode: "linearizable",
      ...{ requestId, deadlineMs },
    }));
  }

  requireState(): void {
    if (this.isStateLost) throw stateLostFailure();
    if (!this.hasState) throw catchingUpFailure();
  }

  acceptClient(socket: ClientSocket): void {
    socket.close(1008, "This node has no WebSocket interface");
  }
}
