// The port of a node. A start may open it before there is a node, which then takes it over.

import { HostNames } from "../config/host_names.ts";
import { ANY_HOST } from "../config/open_access.ts";
import { Origins } from "../config/origins.ts";
import { ETCD_ERRORS } from "../etcd/protocol/status.ts";
import { listenerHandler } from "../http/adapter.ts";
import { createStartupApp } from "../http/app.ts";
import { ROOT_PATH_BINDINGS } from "../http/context.ts";
import { etcdRoutesDuringStartup } from "../http/etcd_routes.ts";
import { refuseCall } from "../listener/grpc.ts";
import { listen } from "../listener/listener.ts";
import type { NodeListener } from "../listener/options.ts";
import type { NodeConfig } from "../config/config.ts";
import type { EmptyNodePeerListener } from "../membership/empty_node_peer_listener.ts";
import { STARTING_NODE_HEADERS } from "../membership/members_client.ts";
import type { ServingNode } from "../service/services.ts";
import type { NodeApi } from "./node_options.ts";
import type { NodeResources } from "./replicated_machine.ts";
import type { Node } from "./running_node.ts";

/**
 * The listening port of a node. While the node is starting, it responds to health probes and
 * refuses other requests; afterwards it passes everything to the node.
 */
export class NodePort {
  /** The node, once it runs. */
  node:
    | Pick<Node<unknown>, "acceptPeer"> & {
      readonly api: Omit<NodeApi<unknown>, "service">;
      readonly service: Pick<ServingNode, "guard" | "members">;
    }
    | null = null;
  /** Why the start is waiting, as `/health` shows it. */
  problem: string | undefined;
  /** What the node tells the other members while it waits to restore. */
  offer: object | undefined;
  /**
   * Accepts the connections of former peers while the node is empty, if its settings list no other
   * member. It is closed once the node has its identity.
   */
  oldPeers: EmptyNodePeerListener | undefined;
  readonly #resources: NodeResources;
  readonly #opened: AsyncDisposableStack;
  #listener: NodeListener | null = null;
  #headers: Readonly<Record<string, string>> = {};

  /** @param opened Closes the port if the start fails. */
  constructor(resources: NodeResources, opened: AsyncDisposableStack) {
    this.#resources = resources;
    this.#opened = opened;
  }

  /**
   * Opens the port unless it is already open, and returns its listener.
   *
   * @param headers The `STARTING_NODE_HEADERS` with which the starting node describes itself to other
   *   members. They replace those of an earlier call.
   */
  open(
    headers: Record<string, string>,
    origins = createOriginCheck(this.#resources.config),
  ): NodeListener {
    this.#headers = headers;
    this.#listener ??= this.#opened.adopt(this.#listen(origins), (port) => port.close());
    return this.#listener;
  }

  #listen(origins: Origins): NodeListener {
    const { host, config, budget, credentials, onEvent } = this.#resources;
    const { id, limits, dataDirectory } = config;
    const starting = createStartupApp({ origins, headers: () => this.#headers });
    starting.route("/", etcdRoutesDuringStartup());
    const health = { status: "unavailable", nodeId: id ?? "", role: "learner", leaderId: null };
    starting.get(
      "/health",
      (c) => c.json({ ...health, reason: "joining", problem: this.problem }, 503),
    );
    starting.all(
      "/cluster/members",
      (c) =>
        this.offer
          ? c.json(this.offer, 503, { [STARTING_NODE_HEADERS.restore]: "true" })
          : c.notFound(),
    );
    const names = new HostNames(config, origins);
    return listen({
      host,
      address: { host: config.host, port: config.port },
      limits,
      names: config.names,
      budget,
      origins,
      hostFailureOf: (host) => {
        // A starting node serves no data.
        const service = this.node?.service;
        return service?.guard.isOpen ? names.denialOf(host, service.members()) : null;
      },
      dataDirectory,
      credentials,
      onRefusing: (reason) => onEvent({ kind: "refusing", reason }),
      handle: listenerHandler({
        fetch: (request) => (this.node?.api.app ?? starting).fetch(request, ROOT_PATH_BINDINGS),
      }),
      handleGrpc: (stream) =>
        this.node?.api.serveGrpc(stream) ?? refuseCall(stream, ETCD_ERRORS.noLeader),
      onPeerSocket: (socket, request) => {
        if (this.node !== null) this.node.acceptPeer(socket, request);
        else if (this.oldPeers !== undefined) this.oldPeers.accept(socket);
        else socket.terminate();
      },
      onClientSocket: (socket, request) => {
        if (this.node === null) socket.close(1013, "Not yet");
        else this.node.api.acceptClient(socket, request);
      },
    });
  }
}

/**
 * Returns the check that decides which web origins may use the node.
 *
 * @param loggedUrl The node's URL in the log, if it is there.
 */
export function createOriginCheck(
  { corsOrigins, host, url, allowUnauthenticated = [] }: NodeConfig,
  loggedUrl?: string,
): Origins {
  const urls = [url, loggedUrl].filter((each) => typeof each === "string");
  // `*` makes no name the node's own, or every page could write by DNS rebinding.
  const aliases = allowUnauthenticated.filter((name) => name !== ANY_HOST);
  return new Origins(corsOrigins, [host, ...aliases, ...urls.map((each) => new URL(each).host)]);
}
