// The service of a node that replicates another state machine than the store. It takes commands and queries
// from its own program alone. Over HTTP it serves the routes of operators.

import type { Hono } from "hono";
import { ApiError, invariant, LIMITS } from "@raftkv/core";
import { MachineGuard } from "../auth/machine_guard.ts";
import { createMachineApp } from "../http/machine_app.ts";
import type { ClientSocket } from "../listener/client_socket.ts";
import type { Callbacks, CallOptions, ReadConsistency, TimeLimit } from "../service/kv_service.ts";
import { catchingUpFailure, stateLostFailure } from "../service/requests/refusals.ts";
import { NodeService, type NodeServiceOptions } from "./node_service.ts";

/** A node without peers sends no message, so its commands need only fit in a record of the log. */
const LONE_PAYLOAD_BYTES_MAX = LIMITS.segmentBytesMax - 1_024;

/** Serves any state machine through one replica. */
export class MachineService<Result> extends NodeService<Result> {
  readonly app: Hono;
  readonly guard: MachineGuard;
  readonly auditLog = null;
  readonly #machine: NodeServiceOptions<Result>["machine"];

  constructor(options: NodeServiceOptions<Result>) {
    super(options);
    this.#machine = options.machine;
    this.guard = new MachineGuard(options.credentials, () => this.host.clock.dateMs());
    this.app = createMachineApp(this, options);
  }

  get storeId(): string | null {
    return null;
  }

  get stateBytes(): number {
    return this.#machine.sizeBytes ?? 0;
  }

  /**
   * Proposes a command, on whichever node leads, and resolves to its result.
   *
   * @throws {ApiError} if the command is too large, or has no result in time
   */
  async propose(payload: Uint8Array, limit: TimeLimit): Promise<Result> {
    const bytesMax = this.members().length === 1 ? LONE_PAYLOAD_BYTES_MAX : LIMITS.payloadBytesMax;
    if (payload.length > bytesMax) {
      throw new ApiError("body_too_large", `The command is larger than ${bytesMax} bytes.`);
    }
    try {
      const reply = await this.requests.replyTo(
        limit,
        (requestId, deadlineMs) => ({ kind: "propose", requestId, payload, deadlineMs }),
      );
      invariant(reply.kind === "applied", "a proposal ends in a result");
      return reply.result;
    } catch (error) {
      this.monitor.failedProposals++;
      throw error;
    }
  }

  readThen(
    { consistency, isOfMembers }: ReadConsistency,
    options: CallOptions,
    { resolve, reject }: Callbacks<unknown>,
  ): void {
    if (consistency !== "stale") {
      return this.requests.readIndex("linearizable", options, {
        resolve: () => resolve(undefined),
        reject,
      });
    }
    if (isOfMembers) resolve(undefined);
    else this.awaitState(options).then(resolve, reject);
  }

  /** @throws {ApiError} if the node has not caught up since its start, or lost its state to damage */
  requireState(): void {
    if (this.isStateLost) throw stateLostFailure();
    if (!this.hasState) throw catchingUpFailure();
  }

  acceptClient(socket: ClientSocket): void {
    socket.close(1008, "This node has no WebSocket interface");
  }
}
