// The watches of one WebSocket client, without the socket.

import { assert } from "@std/assert";
import { ANONYMOUS, type KvReader } from "@raftkv/core/kv";
import { systemHost } from "../../../server/host/system_host.ts";
import type { ReadCall } from "../../../server/service/calls/service_call.ts";
import { watch, watchCall } from "../../../server/operations/watch.ts";
import type { Watch } from "../../../server/operations/watch_message.ts";
import type { StoreService } from "../../../server/service/services.ts";
import { ConnectionWatches, type WatchSink } from "../../../server/websocket/connection_watches.ts";

interface Message {
  readonly watch: number;
  readonly type: string;
  readonly revision?: number;
  readonly compactRevision?: number;
  readonly events?: readonly unknown[];
}

/** A client that keeps its messages, and may say that it has not read them. */
export class WatchingClient implements WatchSink, Disposable {
  readonly watches: ConnectionWatches;
  readonly messages: Message[] = [];
  isCongested = false;
  readonly #service: StoreService;
  #onDrained = () => {};

  constructor(service: StoreService) {
    this.#service = service;
    this.watches = new ConnectionWatches(service, ANONYMOUS, this);
    void this.watches.run();
  }

  /** Starts a watch with the fields of a request. */
  watch(id: number, fields: Record<string, unknown>): Watch {
    const call = watchCall(this.#service, watch.parse(fields)) as ReadCall<Watch>;
    const reader = { revision: this.#service.events.revision } as KvReader;
    const asked = call.respond(reader, {} as never) as Watch;
    this.watches.expect(id);
    this.watches.start(id, asked);
    return asked;
  }

  /** Reads all messages. */
  drain(): void {
    this.isCongested = false;
    this.#onDrained();
  }

  drained(): Promise<void> {
    return new Promise((resolve) => this.#onDrained = resolve);
  }

  sendWithOthers(message: string): void {
    this.messages.push(JSON.parse(message));
  }

  [Symbol.dispose](): void {
    this.watches.end();
    this.drain();
  }
}

/** Lets the scheduler run until a condition holds. */
export async function turnsUntil(condition: () => boolean): Promise<void> {
  for (let turns = 0; !condition(); turns++) {
    assert(turns < 5_000, "it does not come about");
    await systemHost.scheduler.pause();
  }
}
