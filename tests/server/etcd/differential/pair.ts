// Sends each call to etcd and to RaftKV, and requires equal responses.

import { assert, assertEquals } from "@std/assert";
import {
  ALL_KEYS,
  type EtcdClient,
  type Method,
  type Reply,
  type Request,
  revisionOf,
} from "../../../support/etcd/client.ts";
import { Gateway } from "../../../support/etcd/gateway.ts";
import { GrpcClient } from "../../../support/etcd/grpc.ts";
import { Servers } from "../../../support/etcd/servers.ts";
import { comparable, shortened } from "./comparable.ts";

export const TRANSPORTS = ["gRPC", "the gateway"] as const;

export type Transport = typeof TRANSPORTS[number];

/** A client of each store. Both stores begin empty, and get the same calls. */
export class Pair implements AsyncDisposable {
  readonly transport: Transport;
  /** The client of etcd, then that of RaftKV. */
  readonly clients: readonly [EtcdClient, EtcdClient];
  /** The revision of both stores. */
  revision = 1;
  readonly #owned: AsyncDisposableStack;

  private constructor(transport: Transport, owned: AsyncDisposableStack, urls: [string, string]) {
    const connect = (url: string) =>
      owned.use(transport === "gRPC" ? new GrpcClient(url) : new Gateway(url));
    this.transport = transport;
    this.clients = [connect(urls[0]), connect(urls[1])];
    this.#owned = owned.move();
  }

  /** Starts both stores. RaftKV gets its calls at a follower, which has to forward the writes. */
  static async start(transport: Transport, flags: readonly string[] = []): Promise<Pair> {
    await using owned = new AsyncDisposableStack();
    const etcd = owned.use(await Servers.start({ isEtcd: true, size: 1 }));
    const raftkv = owned.use(await Servers.start({ isSteady: true, flags }));
    const leader = await raftkv.leader();
    const follower = raftkv.urls.find((url) => url !== leader.url) ?? "";
    return new Pair(transport, owned, [etcd.urls[0] ?? "", follower]);
  }

  /** Makes a call, compares the responses, and returns that of etcd. */
  async call(method: Method, request: Request = {}): Promise<Reply> {
    const [theirs, own] = await this.both((client) => client.call(method, request));
    assertSame(own, theirs, { [method]: request });
    this.revision = Math.max(this.revision, revisionOf(theirs));
    return theirs;
  }

  /** Makes a call that must succeed in both stores. */
  async succeed(method: Method, request: Request = {}): Promise<Reply> {
    const reply = await this.call(method, request);
    assertEquals(reply.message, undefined, JSON.stringify(shortened({ [method]: request })));
    return reply;
  }

  /** Makes a call that must fail in both stores, with a message that contains `text`. */
  async fail(method: Method, request: Request, text: string): Promise<void> {
    const { message } = await this.call(method, request);
    assert(message?.includes(text), `Expected "${text}" of ${method}: ${message}`);
  }

  /** Deletes all keys and evens out the revisions, so that one difference fails only one case. */
  async clear(): Promise<void> {
    const revisions = await this.both(async (client) =>
      revisionOf(await client.call("deleteRange", ALL_KEYS))
    );
    this.revision = Math.max(...revisions) + 2;
    await this.both(async (client) => {
      while (revisionOf(await client.call("put", { key: "k" })) < this.revision - 1);
      await client.call("deleteRange", { key: "k" });
    });
  }

  /** Does the same with each client; returns the result of etcd, then that of RaftKV. */
  both<T>(work: (client: EtcdClient) => Promise<T>): Promise<[T, T]> {
    return Promise.all([work(this.clients[0]), work(this.clients[1])]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#owned.disposeAsync();
  }
}

/** Requires that RaftKV has responded like etcd. */
export function assertSame(own: unknown, theirs: unknown, request: unknown): void {
  const about = JSON.stringify(shortened(request)).slice(0, 2_000);
  assertEquals(shortened(comparable(own)), shortened(comparable(theirs)), about);
}
