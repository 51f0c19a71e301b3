// A user is one client program, with its connections, its clock and its source of randomness. Each
// step of a workload gets a user, and reaches the store only through it. The simulator and the
// tests on real processes supply different `UserOptions`, so the same workloads run in both.

import { type Client, connect, type ConnectOptions, type Fetch, type Timers } from "@raftkv/client";
import { type DenoKv, openKv } from "@raftkv/denokv";
import { denoKvClient } from "../clients/deno_kv_client.ts";
import { nativeClient } from "../clients/native_client.ts";
import { PlainClient } from "../clients/plain_client.ts";
import type { StoreClient } from "../clients/store_client.ts";
import type { Mark } from "../rules.ts";
import type { RandomDataSource } from "./draw.ts";

/** The environment of a user, which may be real or simulated. */
interface UserOptions {
  /** The options for the user's client libraries. */
  readonly connect: ConnectOptions & { readonly timers: Timers; readonly timeoutMs: number };
  /** Sends an HTTP request without a client library. */
  readonly fetch: Fetch;
  readonly draw: RandomDataSource;
  /** Creates `User.client`, which decides the protocol for workloads that can use any protocol. */
  readonly protocol: (user: User) => StoreClient;
  /** Counts a coverage mark: a situation that a batch of runs must reach at least once. */
  readonly hit?: (mark: Mark) => void;
}

/** The values for `UserOptions.protocol` that need no setup beyond the user itself. */
export const CLIENT_FACTORY_BY_PROTOCOL = {
  native: ({ kv, draw }: User): StoreClient => nativeClient(kv, draw.random),
  plain: (user: User): StoreClient => user.plain(),
  denoKv: (user: User): StoreClient =>
    denoKvClient(user.openKv("data").then((kv) => user.resources.use(kv))),
} as const;

/**
 * One client program of a workload, with its connections, clock and randomness. Disposing of it
 * closes its connections.
 */
export class User implements AsyncDisposable {
  readonly options: UserOptions;
  readonly draw: RandomDataSource;
  readonly kv: Client;
  readonly client: StoreClient;
  /** Everything that the program has opened. It is closed when the user is disposed of. */
  readonly resources: AsyncDisposableStack;

  constructor(options: UserOptions, resources = new AsyncDisposableStack()) {
    this.resources = resources;
    this.options = options;
    this.draw = options.draw;
    this.kv = this.resources.use(connect(options.connect));
    this.client = options.protocol(this);
  }

  /** Returns a client that sends each request once, to one of the endpoints. */
  plain(timeoutMs: number = this.options.connect.timeoutMs): PlainClient {
    const { fetch: send, connect: { endpoints, token, timers } } = this.options;
    return new PlainClient({ url: this.draw.pick(endpoints), token, timeoutMs, timers, send });
  }

  /** Opens a database of Deno KV. */
  openKv(database: "data" | "own" | "rounds"): Promise<DenoKv> {
    return openKv({ ...this.options.connect, database });
  }

  /** Returns the current revision of the store. */
  async revision(): Promise<number> {
    return (await this.kv.listPage({ prefix: "data/none" })).revision;
  }

  nowMs(): number {
    return this.options.connect.timers.nowMs();
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.options.connect.timers.after(delayMs, resolve));
  }

  /**
   * Returns a second program that can be cut off from the cluster. Its requests go through `send`
   * until `death` aborts. After that, each request fails without reaching a node.
   */
  forkDisconnectable(death: AbortSignal, send: Fetch = this.options.fetch): User {
    // Status 400 makes the request fail at once, because no client retries after it.
    const untilDeath: Fetch = (url, init) =>
      death.aborted ? Promise.resolve(new Response("", { status: 400 })) : send(url, init);
    const { tls: _tls, fetchOnce: _fetchOnce, ...shared } = this.options.connect;
    const connect = { ...shared, fetch: untilDeath, webSocket: false as const, direct: undefined };
    return new User({ ...this.options, connect, protocol: CLIENT_FACTORY_BY_PROTOCOL.native });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.resources.disposeAsync();
  }
}
