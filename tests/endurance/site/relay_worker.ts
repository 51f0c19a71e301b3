// TCP relays on loopback that can delay and throttle what they carry. They have a thread of their
// own: a busy client would otherwise hold up heartbeats, a fault that nobody injected.

import { setTimeout as delay } from "node:timers/promises";
import type { Route } from "../../support/harness/processes/network.ts";

/** The quality of each connection of a relay, in each direction. */
export interface Slowness {
  readonly delayMs: number;
  readonly bytesPerMs: number;
}

/** The message that opens a relay or changes its speed. */
export interface RelayOrder {
  readonly route: Route;
  readonly slowness: Slowness | null;
}

const HOSTNAME = "127.0.0.1";
/** The chunks on their way in one direction, beyond which the sender has to wait. */
const CHUNKS_MAX = 32;

const orders = new Map<number, RelayOrder>();

addEventListener("message", (event) => {
  const order = (event as MessageEvent<RelayOrder>).data;
  if (!orders.has(order.route.from)) void serve(order.route);
  orders.set(order.route.from, order);
});

async function serve(route: Route): Promise<void> {
  for await (const near of Deno.listen({ hostname: HOSTNAME, port: route.from })) {
    // Either side may be killed at any time; the other one sees its connection end.
    relay(near, route).catch(() => {});
  }
}

async function relay(accepted: Deno.TcpConn, { from, to }: Route): Promise<void> {
  using near = accepted;
  using far = await Deno.connect({ hostname: HOSTNAME, port: to });
  near.setNoDelay(true);
  far.setNoDelay(true);
  await Promise.race([
    near.readable.pipeThrough(linkOf(from)).pipeTo(far.writable),
    far.readable.pipeThrough(linkOf(from)).pipeTo(near.writable),
  ]);
}

/** Returns one direction of a connection: a queue whose chunks leave when they are due. */
function linkOf(port: number): ReadableWritablePair<Uint8Array, Uint8Array> {
  type Queued = { readonly chunk: Uint8Array; readonly dueMs: number };
  const slowness = () => orders.get(port)?.slowness ?? null;
  let sentMs = 0;
  const entry = new TransformStream<Uint8Array, Queued>({
    transform(chunk, queue) {
      const { delayMs = 0, bytesPerMs = Infinity } = slowness() ?? {};
      sentMs = Math.max(sentMs, performance.now()) + chunk.length / bytesPerMs;
      queue.enqueue({ chunk, dueMs: sentMs + delayMs });
    },
  });
  const exit = new TransformStream<Queued, Uint8Array>({
    async transform({ chunk, dueMs }, queue) {
      const waitMs = dueMs - performance.now();
      if (slowness() !== null && waitMs > 0) await delay(waitMs);
      queue.enqueue(chunk);
    },
  }, { highWaterMark: CHUNKS_MAX });
  return { writable: entry.writable, readable: entry.readable.pipeThrough(exit) };
}
