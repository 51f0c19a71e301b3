/**
 * The host of a node in production. It and the other `system_` files of this folder are the only
 * parts of a node that touch the runtime.
 *
 * @module
 */

import { scheduler } from "../scheduler.ts";
import type { Clock, Host, Timer } from "./host.ts";
import { systemDisk } from "./system_disk.ts";
import { systemNetwork } from "./system_network.ts";
import { systemResources } from "./system_resources.ts";

class SystemTimer implements Timer {
  readonly #id: ReturnType<typeof setTimeout>;

  constructor(delayMs: number, ring: () => void) {
    this.#id = setTimeout(ring, Math.max(0, delayMs));
  }

  cancel(): void {
    clearTimeout(this.#id);
  }

  keepAlive(isKept: boolean): void {
    if (isKept) Deno.refTimer(this.#id);
    else Deno.unrefTimer(this.#id);
  }
}

const clock: Clock = {
  nowMs: () => performance.now(),
  dateMs: () => Date.now(),
  originMs: performance.timeOrigin,
  setTimer: (delayMs, ring) => new SystemTimer(delayMs, ring),
};

/** This process and its machine. The nodes of one process share the scheduler, as they share the thread. */
export const systemHost: Host = {
  clock,
  scheduler,
  randomBytes: (count) => crypto.getRandomValues(new Uint8Array(count)),
  disk: systemDisk,
  network: systemNetwork,
  resources: systemResources,
};
