// The network between the production client and simulated nodes: slow and unreliable. Requests and
// responses are lost or late, and connections break with their node.

import type { Random } from "@raftkv/core";
import type { Timers } from "@raftkv/client";
import { HttpAdapter, type World } from "./http_adapter.ts";

/** Turns of the event loop that streams and promises need between two moments of virtual time. */
const TURNS = 4;

/** Host suffix of the nodes' URLs. */
const DOMAIN = ".test";

/** All connections of a run. */
export class Wire {
  /** Whether all messages arrive, and soon. */
  isCalm = false;
  readonly #world: World;
  readonly #random: Random;
  readonly #adapters = new Map<string, { readonly life: number; readonly adapter: HttpAdapter }>();
  readonly #breaks = new Map<string, Set<() => void>>();

  /** Begins without a connection. */
  constructor(world: World, random: Random) {
    this.#world = world;
    this.#random = random;
    world.witnesses.add({
      onCrashed: (id) => {
        this.#adapters.delete(id);
        for (const end of this.#breaks.get(id) ?? []) this.#later(1, end);
        this.#breaks.delete(id);
      },
      onStepped: ({ id }) => this.#adapters.get(id)?.adapter.onTurn(),
    });
  }

  /** The base URL of a node. */
  static urlOf(id: string): string {
    return `http://${id}${DOMAIN}`;
  }

  /** Virtual time, as the client asks for it. */
  readonly timers: Timers = {
    nowMs: () => this.#world.queue.nowMs,
    after: (delayMs, callback) => {
      let isWanted = delayMs !== Infinity;
      if (isWanted) this.#later(Math.max(TIMER_MS_MIN, delayMs), () => isWanted && callback());
      return () => void (isWanted = false);
    },
  };

  /** Replaces the global `fetch`. */
  readonly fetch = (url: string, init: RequestInit): Promise<Response> => {
    const id = new URL(url).hostname.slice(0, -DOMAIN.length);
    return new Promise((resolve, reject) => {
      const { signal } = init;
      const left = new AbortController();
      signal?.addEventListener("abort", () => {
        reject(signal.reason);
        left.abort();
      }, { once: true });
      if (this.#isLost()) return;
      this.#later(this.#delayMs(), () => {
        const adapter = this.#adapterOf(id);
        if (adapter === null) return this.#later(1, () => reject(refused()));
        const broken = () => {
          left.abort();
          reject(new TypeError("The connection was reset"));
        };
        this.#breaksOf(id).add(broken);
        left.signal.addEventListener("abort", () => this.#breaksOf(id).delete(broken));
        const request = new Request(url, { ...init, signal: null });
        adapter.fetch(request).then((response) => {
          if (this.#isLost()) return;
          const carried = this.#carried(response, left.signal);
          this.#later(this.#delayMs(), () => resolve(carried));
        }, reject);
      });
    });
  };

  #adapterOf(id: string): HttpAdapter | null {
    const node = this.#world.nodes.find((each) => each.id === id);
    if (node === undefined || !node.isUp) return null;
    const found = this.#adapters.get(id);
    if (found?.life === node.life) return found.adapter;
    const adapter = new HttpAdapter(this.#world, node);
    this.#adapters.set(id, { life: node.life, adapter });
    return adapter;
  }

  #breaksOf(id: string): Set<() => void> {
    const breaks = this.#breaks.get(id) ?? new Set();
    this.#breaks.set(id, breaks);
    return breaks;
  }

  /** Returns the same response, whose body arrives in pieces until either side disconnects. */
  #carried({ body, status, headers }: Response, left: AbortSignal): Response {
    const reader = body?.getReader();
    if (reader === undefined) return new Response(null, { status, headers });
    const stream = new ReadableStream<Uint8Array>({
      start: (controller) => {
        left.addEventListener("abort", () => {
          controller.error(new TypeError("The connection was reset"));
          void reader.cancel().catch(() => {});
        });
      },
      pull: async (controller) => {
        const { done, value } = await reader.read();
        await new Promise<void>((resolve) => this.#later(this.#delayMs(), resolve));
        if (left.aborted) return;
        if (done) controller.close();
        else controller.enqueue(value);
      },
      cancel: () => void reader.cancel().catch(() => {}),
    }, { highWaterMark: 0 });
    return new Response(stream, { status, headers });
  }

  #isLost(): boolean {
    return !this.isCalm && this.#random() < LOST_SHARE;
  }

  /** Returns a delay: mostly short, sometimes so long that leases end meanwhile. */
  #delayMs(): number {
    const dice = this.#random();
    const isLate = !this.isCalm && this.#random() < LATE_SHARE;
    return isLate ? LATE_MS_MAX * dice : 0.2 + 2 * dice;
  }

  /** Calls a function later, on which promises wait. */
  #later(delayMs: number, happen: () => void): void {
    const { queue } = this.#world;
    queue.after(delayMs, () => {
      happen();
      let turns = TURNS;
      const turn = () => {
        queue.owesTurn = true;
        if (--turns > 0) queue.after(0, turn);
      };
      turn();
    });
  }
}

/**
 * Returns the error that runtimes throw for a refused connection: the request was certainly not
 * sent.
 */
function refused(): TypeError {
  const cause = Object.assign(new Error("Nobody listens"), { syscall: "connect" });
  return new TypeError("Cannot connect", { cause });
}

/** Wakes a little late rather than a rounding error early. */
const TIMER_MS_MIN = 0.001;
const LOST_SHARE = 0.02;
const LATE_SHARE = 0.05;
const LATE_MS_MAX = 6_000;
