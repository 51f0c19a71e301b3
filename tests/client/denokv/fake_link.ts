// A client of Deno KV on a fake network, whose sockets have a delay and a limited upload rate.

import type { SocketLike } from "@raftkv/client";
import { KvConnectClient } from "@raftkv/client/kv-connect";
import { FakeNetwork } from "../../support/client/fake_network.ts";

/** Serves each read as an empty range, because the fake cluster does not speak Deno KV. */
export class FakeLink implements AsyncDisposable {
  readonly network = Object.assign(new FakeNetwork(), { keepsSockets: true });
  /** The number of reads that the client has sent on each transport, including repeats. */
  readonly sent = { socket: 0, http: 0 };
  /** The upload rate of each socket. */
  kbitPerSecond = Infinity;
  /** The additional time that each frame takes to reach its node. */
  delayMs = 0;
  readonly #client: KvConnectClient;

  /** @param endpoints The number of nodes that the client knows. */
  constructor(endpoints = 1) {
    this.#client = new KvConnectClient({
      endpoints: this.network.cluster.urls.slice(0, endpoints),
      discover: false,
      timers: this.network.time,
      random: () => 0.1,
      fetch: (url, init) => this.#fetch(url, init),
      webSocket: (url) => this.#openSocket(url),
    });
  }

  /** Sends a read with a request of this size, and returns the virtual time that it took. */
  async read(bytes = 10, { caller }: { caller?: object } = {}): Promise<number> {
    const startMs = this.network.time.nowMs();
    await this.#client.read("default", new Uint8Array(bytes), { caller });
    return this.network.time.nowMs() - startMs;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.network.time.run(this.#client.close());
  }

  async #fetch(url: string, init: RequestInit): Promise<Response> {
    if (!url.includes("snapshot_read")) return await this.network.fetch(url, init);
    this.sent.http++;
    const response = await this.network.fetch(new URL("/v1/kv", url).href, init);
    response.headers.set("content-type", "application/x-protobuf");
    return response;
  }

  #openSocket(url: string): SocketLike {
    const { time } = this.network;
    const socket = this.network.openSocket(url);
    let freeMs = 0;
    return {
      ...socket,
      send: (frame) => {
        const messages = [JSON.parse(frame)].flat().map((message) => {
          if (message.op !== "snapshotRead") return message;
          this.sent.socket++;
          return { id: message.id, op: "range" };
        });
        freeMs = Math.max(freeMs, time.nowMs()) + frame.length * 8 / this.kbitPerSecond;
        const arrivalMs = freeMs + this.delayMs;
        time.after(arrivalMs - time.nowMs(), () => socket.send(JSON.stringify(messages)));
      },
      addEventListener(type: string, listener: (event: { readonly data: unknown }) => void) {
        socket.addEventListener(type as "message", ({ data = "{}" }) => {
          const message = JSON.parse(data as string);
          const result = message.result && { message: "" };
          listener({ data: JSON.stringify({ ...message, result, denoKv: true }) });
        });
      },
    };
  }
}
