// Keeps connections from taking the file descriptors that log, snapshots and peers need.

import type { Resources } from "../host/host.ts";

/** Descriptors that stay free. */
const RESERVE = 32;
/** Connections that one check admits. */
const STEP = 32;
/** The time for which a limit counts once it is found: the program around the node may close files. */
const RECHECK_MS = 10_000;

/** Admits connections by the number of free descriptors. */
export class OpenFiles {
  readonly #resources: Resources;
  readonly #path: string;
  #connectionsMax = 0;
  #recheckAtMs = 0;

  /** @param path A file or directory that the process may read. */
  constructor(resources: Resources, path: string) {
    this.#resources = resources;
    this.#path = path;
  }

  /** Whether the reserve is free with so many connections open. */
  allows(connections: number, nowMs: number): boolean {
    if (connections > this.#connectionsMax && nowMs >= this.#recheckAtMs) {
      const free = this.#resources.freeDescriptors(this.#path, RESERVE + STEP);
      // With a very low limit, clients get half of what there is.
      this.#connectionsMax = Math.max(connections + free - RESERVE, (connections + free) / 2);
      if (free < RESERVE + STEP) this.#recheckAtMs = nowMs + RECHECK_MS;
    }
    return connections <= this.#connectionsMax;
  }
}
