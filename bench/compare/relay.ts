// Delays the messages between nodes. It needs neither root nor a kernel with netem. The relay is a
// worker, and a second one is its alarm: the runtime's timers are late by up to a millisecond.

import { writeAll } from "../../server/listener/connection.ts";
import {
  type NodeAddresses,
  type Route,
  routeOf,
} from "../../tests/support/harness/processes/network.ts";

/** Opens a relay in front of each place, which delays each direction by `delayMs`. */
export async function startRelay(
  places: readonly NodeAddresses[],
  delayMs: number,
): Promise<Disposable> {
  const worker = new Worker(import.meta.url, { type: "module", name: RELAY });
  await new Promise((resolve, reject) => {
    worker.onmessage = resolve;
    worker.onerror = reject;
    worker.postMessage({ routes: places.map(routeOf), delayMs });
  });
  return { [Symbol.dispose]: () => worker.terminate() };
}

const [RELAY, ALARM] = ["relay", "alarm"];

/** Ends waits of one length, in the order in which they began. */
class Delay {
  readonly #delayMs: number;
  readonly #alarm = new Worker(import.meta.url, { type: "module", name: ALARM });
  readonly #waiting: { readonly dueMs: number; readonly resolve: () => void }[] = [];

  constructor(delayMs: number) {
    this.#delayMs = delayMs;
    this.#alarm.onmessage = () => {
      const nowMs = performance.now();
      do this.#waiting.shift()!.resolve(); while (this.#dueMs <= nowMs + WAKING_MS);
      if (this.#waiting.length > 0) this.#alarm.postMessage(this.#dueMs - nowMs - WAKING_MS);
    };
  }

  get #dueMs(): number {
    return this.#waiting[0]?.dueMs ?? Infinity;
  }

  wait(): Promise<void> {
    if (this.#waiting.length === 0) this.#alarm.postMessage(this.#delayMs - WAKING_MS);
    const dueMs = performance.now() + this.#delayMs;
    return new Promise((resolve) => this.#waiting.push({ dueMs, resolve }));
  }
}

/** The time that it takes to wake the alarm, and then the relay. */
const WAKING_MS = 0.25;

async function pass(from: Deno.TcpConn, to: Deno.TcpConn, delay: Delay): Promise<void> {
  from.setNoDelay(true);
  const space = new Uint8Array(65_536);
  let written: Promise<void> = Promise.resolve();
  for (let size; (size = await from.read(space).catch(() => null)) !== null;) {
    const bytes = space.slice(0, size);
    written = Promise.all([written, delay.wait()]).then(() => writeAll(to, bytes)).catch(() => {});
  }
  await written;
}

async function serve({ from, to }: Route, delay: Delay): Promise<void> {
  const relay = async (accepted: Deno.TcpConn) => {
    using near = accepted;
    using far = await Deno.connect({ hostname: "127.0.0.1", port: to });
    await Promise.race([pass(near, far, delay), pass(far, near, delay)]);
  };
  // A node that is down refuses the connection, and its peer then loses the one to the relay.
  for await (const accepted of Deno.listen({ hostname: "127.0.0.1", port: from })) {
    relay(accepted).catch(() => {});
  }
}

const scope = self as unknown as Worker & { readonly name: string };

if (scope.name === RELAY) {
  scope.onmessage = ({ data: { routes, delayMs } }) => {
    const delay = new Delay(delayMs);
    for (const route of routes) void serve(route, delay);
    scope.postMessage(null);
  };
} else if (scope.name === ALARM) {
  const never = new Int32Array(new SharedArrayBuffer(4));
  scope.onmessage = ({ data: delayMs }) => {
    Atomics.wait(never, 0, 0, delayMs);
    scope.postMessage(null);
  };
}
