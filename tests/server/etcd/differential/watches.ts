// The same watches in both stores, and the comparison of what they receive.

import { assert, assertEquals } from "@std/assert";
import {
  type EtcdClient,
  type Reply,
  type Request,
  revisionOf,
  type Stream,
  type WatchEvent,
} from "../../../support/etcd/client.ts";
import { assertSame, type Pair } from "./pair.ts";

/** The fields of a `WatchCreateRequest`. */
export interface WatchOptions extends Request {
  readonly key: string;
  readonly filters?: readonly string[];
}

/** One watch in each store, each on a stream of its own. */
export class Watch implements Disposable {
  readonly #options: WatchOptions;
  readonly #streams: readonly [Stream, Stream];

  private constructor(pair: Pair, options: WatchOptions) {
    const open = (client: EtcdClient) => client.stream("watch", { create_request: options });
    this.#options = options;
    this.#streams = [open(pair.clients[0]), open(pair.clients[1])];
  }

  /** Creates a watch, and compares the first response. */
  static async create(pair: Pair, options: WatchOptions): Promise<Watch> {
    const watch = new Watch(pair, options);
    try {
      await watch.next();
      return watch;
    } catch (error) {
      watch[Symbol.dispose]();
      throw error;
    }
  }

  /** Sends a further request on both streams. */
  send(request: Request): void {
    for (const stream of this.#streams) stream.send(request);
  }

  /** Sends a further request, and compares the next response. */
  ask(request: Request): Promise<Reply> {
    this.send(request);
    return this.next();
  }

  /** Compares the next response whole, and returns that of etcd. */
  async next(): Promise<Reply> {
    const [theirs, own] = await Promise.all(this.#streams.map((stream) => stream.next()));
    assertSame(own, theirs, this.#options);
    return theirs ?? {};
  }

  /** Compares all events up to the first one of `revision` or later, or up to a cancellation. */
  async until(revision: number): Promise<Received> {
    const [theirs, own] = await Promise.all([
      receive(this.#streams[0], revision),
      receive(this.#streams[1], revision),
    ]);
    assertSame(own, theirs, this.#options);
    return theirs;
  }

  [Symbol.dispose](): void {
    for (const stream of this.#streams) stream[Symbol.dispose]();
  }
}

/** The responses of a watch. How many revisions share a response depends on the moment. */
export interface Received {
  readonly events: readonly WatchEvent[];
  /** The responses without events. */
  readonly others: readonly Reply[];
  /** The `watch_id` of the responses with events. */
  readonly ids: readonly unknown[];
  /** Whether a response came in fragments. */
  readonly isFragmented: boolean;
}

async function receive(stream: Stream, revision: number): Promise<Received> {
  const [events, others, ids] = [[] as WatchEvent[], [] as Reply[], new Set()];
  let [last, isFragmented, continues] = [0, false, false];
  while (last < revision || continues) {
    const reply = await stream.next();
    assert(reply !== null, "The stream of a watch has ended");
    assertEquals(reply.message, undefined);
    if (reply.events === undefined) others.push(reply);
    if (reply.canceled === true) break;
    if (reply.events === undefined) continue;
    const revisions = reply.events.map(modRevisionOf);
    assert(continues || (revisions[0] ?? 0) > last, "Two responses share a revision");
    assert(revisions.every((each, at) => each >= (revisions[at - 1] ?? last)), "Out of order");
    last = revisions.at(-1) ?? 0;
    assert(revisionOf(reply) >= last, "A header is older than its events");
    events.push(...reply.events);
    ids.add(reply.watch_id);
    continues = reply.fragment === true;
    isFragmented ||= continues;
  }
  return { events: inKeyOrder(events), others, ids: [...ids], isFragmented };
}

/** A difference: etcd orders the events of a revision as the operations, RaftKV by key. */
function inKeyOrder(events: readonly WatchEvent[]): WatchEvent[] {
  return events.toSorted((a, b) =>
    modRevisionOf(a) - modRevisionOf(b) || Number(a.kv.key > b.kv.key) - Number(a.kv.key < b.kv.key)
  );
}

function modRevisionOf({ kv }: WatchEvent): number {
  return Number(kv.mod_revision);
}
