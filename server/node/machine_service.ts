// The service of a node that replicates a custom state machine instead of the key-value store. It
// takes commands and queries only from its own program. Over HTTP it serves the administrative
// routes.

import { ApiError, invariant, LIMITS } from "@raftkv/core";
import { CustomMachineNodeGuard } from "../auth/machine_guard.ts";
import { createCustomStateMachineApp } from "../http/machine_app.ts";
import { GrpcError, refuseCall, STATUS } from "../listener/grpc.ts";
import type { Callbacks, CallOptions, ReadConsistency, TimeLimit } from "../service/services.ts";
import { catchingUpFailure, stateLostFailure } from "../service/requests/refusals.ts";
import { NodeReports } from "../service/reports/node_reports.ts";
import { NodeAdmin } from "./admin_service.ts";
import { createScheduledBackups } from "./create_backups.ts";
import type { NodeApi } from "./node_options.ts";
import { NodeService, type NodeServiceOptions } from "./node_service.ts";

/**
 * The maximum size of a command on a node without peers. Such a node sends no messages, so a
 * command need only fit in a log record.
 */
const SINGLE_NODE_COMMAND_BYTES_MAX = LIMITS.segmentBytesMax - 1_024;

/** Serves any state machine through one replica. */
export class MachineService<Result> extends NodeService<Result> {
  readonly guard: CustomMachineNodeGuard;
  readonly auditLog = null;
  readonly #machine: NodeServiceOptions<Result>["machine"];

  constructor(options: NodeServiceOptions<Result>) {
    super(options);
    this.#machine = options.machine;
    this.guard = new CustomMachineNodeGuard(options.credentials, () => this.host.clock.dateMs());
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
    const bytesMax = this.members().length === 1
      ? SINGLE_NODE_COMMAND_BYTES_MAX
      : LIMITS.payloadBytesMax;
    if (payload.length > bytesMax) {
      throw new ApiError("body_too_large", `The command is larger than ${bytesMax} bytes.`);
    }
    try {
      const reply = await this.requests.replyTo(
        limit,
        (requestId, deadlineMs) => ({ kind: "propose", requestId, payload, deadlineMs }),
      );
      invariant(reply.kind === "applied", "the reply to a proposal is its result");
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

  /** @throws {ApiError} if the node has not caught up since its start, or its state is corrupt */
  requireState(): void {
    if (this.isStateLost) throw stateLostFailure();
    if (!this.hasState) throw catchingUpFailure();
  }
}

/**
 * Creates the API of a node with a custom state machine: only the administrative HTTP routes.
 * WebSockets and gRPC are refused.
 */
export function createMachineApi<Result>(
  service: MachineService<Result>,
  options: NodeServiceOptions<Result>,
): NodeApi<MachineService<Result>> {
  const { replica, nodeGauges: node } = options;
  const admin = new NodeAdmin(service, options);
  const backups = createScheduledBackups({ service, admin }, options);
  const services = {
    service,
    admin,
    reports: new NodeReports({ service, replica, node, backups }),
  };
  return {
    ...services,
    backups,
    app: createCustomStateMachineApp(services, options),
    acceptClient: (socket) => socket.close(1008, "This node has no WebSocket interface"),
    serveGrpc: (stream) =>
      refuseCall(stream, new GrpcError(STATUS.unimplemented, "This node has no gRPC API")),
    parts: [admin, ...service.parts()],
  };
}
