// Decides how many file descriptors of the process the connections may use.

import type { Resources } from "../host/host.ts";
import { RESERVE_CONNECTIONS_MAX } from "./port_reserve.ts";

/** The number of file descriptors that connections must leave free. */
const FREE_DESCRIPTORS_MIN = 32;
/**
 * How many more connections one check of the free descriptors allows, so that not every connection
 * needs a check.
 */
const CONNECTIONS_PER_DESCRIPTOR_CHECK = 32;
/**
 * How long the node waits before it counts the free descriptors again after a shortage. The program
 * that embeds the node may close files meanwhile.
 */
const DESCRIPTOR_RECHECK_MS = 10_000;

/** Keeps connections from taking the file descriptors that log, snapshots and peers need. */
export class FileDescriptorGuard {
  readonly #resources: Resources;
  readonly #path: string;
  #connectionsMax = 0;
  #reserveMax = 0;
  #recheckAtMs = 0;

  /** @param path A file or directory that the process may read. */
  constructor(resources: Resources, path: string) {
    this.#resources = resources;
    this.#path = path;
  }

  /** How many connections the port's reserve may have, in addition to the ordinary ones. */
  get reserveMax(): number {
    return this.#reserveMax;
  }

  /**
   * Whether enough descriptors are free with this number of connections open.
   *
   * @param options `inReserve` is the number of further connections in the port's reserve.
   */
  allows(connections: number, { inReserve, nowMs }: { inReserve: number; nowMs: number }): boolean {
    if (connections > this.#connectionsMax && nowMs >= this.#recheckAtMs) {
      const wanted = FREE_DESCRIPTORS_MIN + RESERVE_CONNECTIONS_MAX +
        CONNECTIONS_PER_DESCRIPTOR_CHECK;
      const free = this.#resources.freeDescriptors(this.#path, wanted);
      const all = connections + inReserve + free;
      // With a very low limit, connections get half of what there is.
      const share = Math.max(all - FREE_DESCRIPTORS_MIN, all / 2);
      this.#reserveMax = Math.min(RESERVE_CONNECTIONS_MAX, Math.floor(share / 2));
      this.#connectionsMax = share - this.#reserveMax;
      if (free < wanted) this.#recheckAtMs = nowMs + DESCRIPTOR_RECHECK_MS;
    }
    return connections <= this.#connectionsMax;
  }
}
