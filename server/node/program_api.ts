// The state machine of a program as a node replicates it. The node takes commands and queries only
// from its own program. Over HTTP it serves the administrative routes.

import { clusterVersionSetBy } from "@raftkv/core/machine";
import { CustomMachineNodeGuard } from "../auth/machine_guard.ts";
import { nowWithSystemTimestamp } from "../host/clock.ts";
import { createCustomStateMachineApp } from "../http/machine_app.ts";
import { GrpcError, refuseCall, STATUS } from "../listener/grpc.ts";
import { isEntryOfProgram } from "../machine/commands.ts";
import type { AnyProgramMachine } from "../machine/program_machine.ts";
import { NodeReports } from "../service/reports/node_reports.ts";
import type { ServingNode } from "../service/services.ts";
import { NodeAdmin } from "./admin_service.ts";
import { createScheduledBackups } from "./create_backups.ts";
import type { NodeApi } from "./node_options.ts";
import type { ReplicatedMachine } from "./replicated_machine.ts";
import { NodeService } from "./node_service.ts";
import { type AnyMachineResult, type ProgramOptions, ProgramProposer } from "./program_proposer.ts";
import { backupSlicesOf, ProgramSnapshots, unsavedStateOf } from "./program_snapshots.ts";

type ProgramApi = NodeApi<AnyMachineResult> & { readonly proposer: ProgramProposer };

/** Describes the machine of a program to the node that replicates it. */
export function replicatedProgram(
  machine: AnyProgramMachine,
): ReplicatedMachine<AnyMachineResult, ProgramApi> {
  return {
    machine,
    createApi: (options) => createProgramApi({ ...options, machine }),
    // A snapshot of the first format has neither magic bytes nor a store id, so it proves nothing.
    isForeign: ({ payload }) => machine.storeId === null && !isEntryOfProgram(payload),
    checkLog: (entries) => machine.checkVersionsOf(entries),
    versionSetBy: clusterVersionSetBy,
    now: nowWithSystemTimestamp,
    mayChange: true,
    isQuiet: () => false,
    createScratch: () => machine.createSibling(),
    backupSlices: () => backupSlicesOf(machine),
    backupVerifier: () => machine.backupVerifier(),
    logsRequests: false,
    stateBytes: () => machine.savedBytes,
    unsavedState: () => unsavedStateOf(machine),
    versions: machine,
  };
}

/** Creates the services and the administrative HTTP routes. WebSockets and gRPC are refused. */
function createProgramApi(options: ProgramOptions): ProgramApi {
  const { host, credentials, machine, replica, nodeGauges: node } = options;
  const guard = new CustomMachineNodeGuard(credentials, () => host.clock.dateMs());
  const service = new NodeService<AnyMachineResult, ServingNode & { guard: typeof guard }>(
    options,
    {
      guard,
      auditLog: null,
      memory: () => undefined,
      readThen({ consistency, isOfMembers }, call, { resolve, reject }): void {
        if (consistency !== "stale") {
          const callbacks = { resolve: () => resolve(undefined), reject };
          service.requests.readIndex("linearizable", call, callbacks);
        } else if (isOfMembers) resolve(undefined);
        else service.awaitState(call).then(resolve, reject);
      },
    },
  );
  machine.isSoleMember = () => replica.members.length === 1;
  const snapshots = new ProgramSnapshots(options);
  const admin = new NodeAdmin(service, options);
  const backups = createScheduledBackups({ service, admin }, options);
  const reports = new NodeReports({ service, replica, node, backups });
  const services = { service, admin, reports };
  return {
    ...services,
    backups,
    proposer: new ProgramProposer(service, options),
    app: createCustomStateMachineApp(services, options),
    acceptClient: (socket) => socket.close(1008, "This node has no WebSocket interface"),
    serveGrpc: (stream) =>
      refuseCall(stream, new GrpcError(STATUS.unimplemented, "This node has no gRPC API")),
    parts: [admin, ...service.parts(), { onCycle: () => snapshots.onCycle() }],
    saveAtStop: () => snapshots.saveAtStop(),
  };
}
