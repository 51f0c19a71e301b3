// One program that uses a store: its connections, its clock and its chance.

import { type Client, connect, type ConnectOptions, type Fetch, type Timers } from "@raftkv/client";
import { type DenoKv, openKv } from "@raftkv/denokv";
import { denoKvClient } from "../clients/deno_kv_client.ts";
import { nativeClient } from "../clients/native_client.ts";
import { PlainClient } from "../clients/plain_client.ts";
import type { StoreClient } from "../clients/store_client.ts";
import type { Mark } from "../rules.ts";
import type { Draw } from "./draw.ts";

/** The surroundings of a user, real or virtual. */
export interface UserOptions {
  /** The options of its client libraries. */
  readonly connect: ConnectOptions & { readonly timers: Timers; readonly timeoutMs: number };
  /** Sends a request without a library. */
  readonly fetch: Fetch;
  readonly draw: Draw;
  /** Creates its client for the workloads that speak every protocol. */
  readonly protocol: (user: User) => StoreClient;
  /** Counts a situation that a batch of runs must reach. */
  readonly hit?: (mark: Mark) => void;
}

/** The protocols that need nothing but a user. */
export const PROTOCOLS = {
  native: ({ kv, draw }: User): StoreClient => nativeClient(kv, draw.random),
  plain: (user: User): StoreClient => user.plain(),
  denoKv: (user: User): StoreClient =>
    denoKvClient(user.openKv("data").then((kv) => user.resources.use(kv))),
} as const;

/** A program. */
export class User implements AsyncDisposable {
  readonly options: UserOptions;
  readonly draw: Draw;
  readonly kv: Client;
  readonly client: StoreClient;
  /** Whatever the program has opened, which is closed with it. */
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

  /** Returns the present revision of the store. */
  async revision(): Promise<number> {
    return (await this.kv.listPage({ prefix: "data/none" })).revision;
  }

  nowMs(): number {
    return this.options.connect.timers.nowMs();
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.options.connect.timers.after(delayMs, resolve));
  }

  /** Returns a second program whose requests pass `send`, until `death` aborts. It then reaches no node. */
  mortal(death: AbortSignal, send: Fetch = this.options.fetch): User {
    // No client retries after this status.
    const untilDeath: Fetch = (url, init) =>
      death.aborted ? Promise.resolve(new Response("", { status: 400 })) : send(url, init);
    const { tls: _tls, fetchOnce: _fetchOnce, ...shared } = this.options.connect;
    const connect = { ...shared, fetch: untilDeath, webSocket: false as const };
    return new User({ ...this.options, connect, protocol: PROTOCOLS.native });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.resources.disposeAsync();
  }
}
