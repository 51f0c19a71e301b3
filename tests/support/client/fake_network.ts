// Connections to a fake cluster in virtual time. Dials and responses take time, and each connection counts.

import { connect, type ConnectOptions, type SocketLike } from "@raftkv/client";
import { httpRequestOf } from "../../../client/wire/operation.ts";
import { failure, FakeCluster, type FakeNode } from "./fake_cluster.ts";
import { VirtualTime } from "./virtual_time.ts";

/** The kinds of connection. */
export const TRANSPORTS = ["HTTP", "WebSocket"] as const;

/** A proxy that passes each socket, and each request over HTTP, to the next node in turn. */
export const BALANCER = "http://balancer.test";

/** The way to one node. */
export interface Route {
  /** The time of a dial; infinite if nobody answers. */
  dialMs: number;
  /** The time from a request for the store to its response. Health and pings take none. */
  responseMs: number;
  /** The time in which a watch opens over a socket. */
  watchMs: number;
  /** Whether the node lets each such request wait for its timeout, and then says that it has no leader. */
  lacksLeader: boolean;
  /** The treatment of WebSockets by a proxy. */
  proxy: "passes" | "refuses" | "swallows";
  /** The times at which dials began. */
  readonly dials: number[];
  readonly connections: Set<Connection>;
}

interface Connection {
  isBusy: boolean;
  /** Whether its packets vanish. */
  isForgotten: boolean;
  /** Sends a message to the client, if it is a socket. */
  say?: (message: Message) => void;
}

type Message = Readonly<Record<string, unknown>>;

/** A cluster, the routes to its nodes, and their clock. */
export class FakeNetwork {
  readonly time = new VirtualTime();
  readonly cluster: FakeCluster;
  /** The route to each node, in the order of the nodes. */
  readonly routes: readonly Route[];
  /** The node of each watch that was opened. */
  readonly watched: string[] = [];
  /** The greatest number of requests for keys that the client has kept open over HTTP at one time. */
  openMax = 0;
  /** The number of dials that were for sockets. */
  sockets = 0;
  /** Whether sockets can be unreferenced, as the client's own can. */
  keepsSockets = false;
  /** The open sockets that would keep a process alive. */
  readonly referenced = new Set<Connection>();
  readonly #open = new Set<AbortSignal>();
  #balanced = 0;

  constructor(size = 3) {
    this.cluster = new FakeCluster(size);
    this.routes = this.cluster.nodes.map(() => ({
      dialMs: 1,
      responseMs: 1,
      watchMs: 1,
      lacksLeader: false,
      proxy: "passes",
      dials: [],
      connections: new Set(),
    }));
  }

  /** The number of dials so far. */
  get dials(): number {
    return this.routes.flatMap(({ dials }) => dials).length;
  }

  /** Changes all routes. */
  set(change: Partial<Route>): void {
    for (const route of this.routes) Object.assign(route, change);
  }

  /** Drops the packets of a route's present connections. */
  forget({ connections }: Route): void {
    for (const connection of connections) connection.isForgotten = true;
  }

  /** Drops all packets of a route. */
  silence(route: Route): void {
    this.forget(route);
    route.dialMs = Infinity;
  }

  /** Cuts a node off from its peers, or ends that. It tells its sockets. */
  cutOff(route: Route, isCutOff = true): void {
    route.lacksLeader = isCutOff;
    const leaderId = isCutOff ? null : this.cluster.leader;
    for (const { say } of route.connections) say?.({ type: "leader", leaderId });
  }

  /** Returns a client that begins at the first node. */
  connect(transport: typeof TRANSPORTS[number], options: Partial<ConnectOptions> = {}) {
    return connect({
      endpoints: this.cluster.urls,
      discover: false,
      timers: this.time,
      random: () => 0.1,
      fetch: this.fetch,
      fetchOnce: this.fetch,
      webSocket: transport === "WebSocket" && ((url) => this.openSocket(url)),
      ...options,
    });
  }

  /** Keeps connections as a runtime does: each carries one request at a time, and an abort closes it. */
  readonly fetch = async (address: string, init: RequestInit): Promise<Response> => {
    const url = this.#behindBalancer(address);
    const [, route] = this.#find(url);
    const signal = init.signal!;
    if (url.includes("/v1/kv")) this.#open.add(signal);
    this.openMax = Math.max(this.openMax, [...this.#open].filter((each) => !each.aborted).length);
    const idle = [...route.connections].find(({ isBusy }) => !isBusy);
    const connection = idle ?? this.#dial(route);
    connection.isBusy = true;
    try {
      if (idle === undefined) await this.#sleep(route.dialMs, signal);
      const response = await this.#serve(connection, url, { ...init, signal });
      const body = await response.text();
      response.headers.set("content-length", `${body.length}`);
      connection.isBusy = false;
      return new Response(body, response);
    } catch (error) {
      route.connections.delete(connection);
      throw error;
    } finally {
      this.#open.delete(signal);
    }
  };

  async #serve(
    connection: Connection,
    url: string,
    init: RequestInit & { readonly signal: AbortSignal },
  ): Promise<Response> {
    const [node, route] = this.#find(url);
    if (connection.isForgotten) await this.#sleep(Infinity, init.signal);
    const { pathname, searchParams } = new URL(url);
    const isSlow = pathname !== "/health";
    const isRefused = isSlow && route.lacksLeader && searchParams.get("consistency") !== "stale";
    const response = isRefused ? failure("no_leader") : await this.cluster.fetch(url, init);
    response.headers.set("RaftKV-Node", node.id);
    response.headers.set("RaftKV-Cluster", this.cluster.clusterId!);
    if (route.lacksLeader) response.headers.delete("RaftKV-Leader");
    const waitMs = isRefused ? parseInt(searchParams.get("timeout")!) : route.responseMs;
    await this.#sleep(isSlow ? waitMs : 1, init.signal);
    if (connection.isForgotten) await this.#sleep(Infinity, init.signal);
    return response;
  }

  /** Opens a socket, which speaks for the same routes as `fetch`. */
  openSocket(url: string): SocketLike {
    const [node, route] = this.#find(this.#behindBalancer(url.replace("ws", "http")));
    const connection = this.#dial(route);
    this.sockets++;
    const events = new EventTarget();
    const closed = new AbortController();
    const { signal } = closed;
    const say = connection.say = (message: Message) => {
      if (connection.isForgotten || signal.aborted) return;
      events.dispatchEvent(new MessageEvent("message", { data: JSON.stringify(message) }));
    };
    const close = () => {
      closed.abort();
      this.referenced.delete(connection);
      route.connections.delete(connection);
      queueMicrotask(() => events.dispatchEvent(new Event("close")));
    };
    const watches = new Set<unknown>();
    const sendBookmarks = async (watch: unknown) => {
      for (watches.add(watch); watches.has(watch);) {
        await this.#sleep(5_000, signal);
        say({ watch, type: "bookmark", revision: 1 });
      }
    };
    const answer = async ({ id, op, ...fields }: Message) => {
      if (op === "watch") {
        this.watched.push(node.id);
        sendBookmarks(id).catch(() => {});
      }
      if (op === "cancel") watches.delete(fields.watch);
      if (op === "watch" || op === "ping" || op === "cancel") {
        await this.#sleep(op === "watch" ? route.watchMs : 1, signal);
        return say({ id, result: { revision: 1 } });
      }
      const { target, ...init } = httpRequestOf({ op: op as "get", fields });
      const response = await this.#serve(connection, node.url + target, { ...init, signal });
      const body = await response.json();
      say(response.ok ? { id, result: body } : { id, ...body });
    };
    this.#sleep(route.proxy === "swallows" ? Infinity : route.dialMs, signal).then(() => {
      if (route.proxy === "refuses") return close();
      const { clusterId, leader } = this.cluster;
      say({
        type: "hello",
        nodeId: node.id,
        clusterId,
        leaderId: route.lacksLeader ? null : leader,
      });
    }, () => {});
    const setReferenced = (isReferenced: boolean) =>
      this.referenced[isReferenced ? "add" : "delete"](connection);
    setReferenced(true);
    return {
      ...this.keepsSockets && { setReferenced },
      send: (text) => [JSON.parse(text)].flat().forEach((each) => answer(each).catch(() => {})),
      close,
      addEventListener: (type: string, listener: (event: never) => void) =>
        events.addEventListener(type, listener as EventListener),
    };
  }

  #behindBalancer(url: string): string {
    const { urls } = this.cluster;
    return url.replace(BALANCER, () => urls[this.#balanced++ % urls.length]!);
  }

  #dial({ dials, connections }: Route): Connection {
    const connection = { isBusy: true, isForgotten: false };
    dials.push(this.time.nowMs());
    connections.add(connection);
    return connection;
  }

  #find(url: string): readonly [FakeNode, Route] {
    const place = this.cluster.nodes.findIndex((node) => url.startsWith(`${node.url}/`));
    return [this.cluster.nodes[place]!, this.routes[place]!];
  }

  #sleep(delayMs: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const cancel = this.time.after(delayMs, resolve);
      signal.addEventListener("abort", () => {
        cancel();
        reject(signal.reason);
      });
    });
  }
}
