// Lets a user call its only node without a connection, as a program does that embeds the node.
//
// The user keeps a process of its own, so that the checks learn the outcomes of its calls. To that
// user, a node that dies during a call is one that does not respond. A call that the node declines,
// or that finds no node, goes over HTTP.

import { type DirectChannel, directChannel, isDirectFailure } from "@raftkv/client/direct";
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

/** Returns the client option `direct`, with which a program calls its node without a connection. */
export function directChannelOf(site: VirtualCluster, program: ClientProgram): DirectChannel {
  return directChannel((request) => {
    const destination = runningNodeAtFirstEndpoint(site, program);
    if (destination === null || destination.machine.isStray) return Promise.resolve(null);
    const { node, process } = destination.run;
    program.process.reached.add(process);
    return new Promise((resolve, reject) =>
      process.after(0, () =>
        node!.api.sendDirect!(request).then((response) => {
          if (response !== null && !isDirectFailure(response.content)) {
            site.world.hit("a direct call succeeds");
          }
          program.process.after(0, () => resolve(response));
        }, reject))
    );
  });
}
