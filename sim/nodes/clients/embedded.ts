// Lets a user call its only node without a connection, as a program does that embeds the node.
//
// The user keeps a process of its own, so that the checks learn the outcomes of its calls. It gets a new
// link for each run of the node, and a failure for a call during which the node dies. A call that finds
// no node goes over HTTP.

import { type DirectChannel, directChannel } from "@raftkv/client/direct";
import { ApiError, type DirectResponse, type SendDirect } from "@raftkv/core/api";
import type { OptionalRunFeature } from "../plan.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import { runningNodeAtFirstEndpoint } from "./node_checks.ts";
import type { ClientProgram } from "./store_client.ts";

/**
 * The optional feature of a run in which clients call their node directly, as an embedding program
 * does.
 */
export const EMBEDDED_CLIENT_FEATURE: OptionalRunFeature = {
  name: "embedded",
  what: "clients of a single node call it directly, as its own program does",
  share: 0.25,
};

/** The pause between two checks of whether the node of a pending call still runs. */
const ALIVE_CHECK_MS = 100;

type Run = NonNullable<ReturnType<typeof runningNodeAtFirstEndpoint>>["run"];

/** Returns the client option `direct`, with which a program calls its node without a connection. */
export function directChannelOf(site: VirtualCluster, program: ClientProgram): DirectChannel {
  return (token) => {
    const links = new WeakMap<Run, ReturnType<DirectChannel>>();
    return (operation) => {
      const destination = runningNodeAtFirstEndpoint(site, program);
      if (destination === null || destination.machine.isStray) return null;
      const { run } = destination;
      const link = links.getOrInsertComputed(
        run,
        () => directChannel(sessionOf(site, program, run))(token),
      )(operation);
      // Unlike a real program, this one may have begun with another store.
      const { nodeId, clusterId, storeId } = run.node!.service;
      if (link !== null && !link.from.storeId) {
        Object.assign(link, { from: { ...link.from, nodeId, clusterId, storeId } });
      }
      return link;
    };
  };
}

function sessionOf(
  site: VirtualCluster,
  program: ClientProgram,
  { node, process }: Run,
): SendDirect {
  const send = node!.api.openSession!();
  return (request, respond) => {
    let isPending = true;
    const end = (response: DirectResponse) => {
      if (isPending) respond(response);
      isPending = false;
    };
    const checkAlive = () => {
      if (!isPending) return;
      if (process.isAlive) return void program.process.after(ALIVE_CHECK_MS, checkAlive);
      const { code, message, retryable, outcome } = new ApiError("leadership_lost");
      end({ error: { code, message, retryable, outcome }, from: { nodeId: null, leaderId: null } });
    };
    program.process.reached.add(process);
    checkAlive();
    process.after(0, () =>
      send(request, (response) => {
        if (response.error === undefined) site.world.hit("a direct call succeeds");
        program.process.after(0, () => end(response));
      }));
  };
}
