/**
 * A cluster of hosts whose volumes can be lost, with its clients.
 *
 * @module
 */

import { invariant } from "@raftkv/core";
import { encodeCommand, keyFromBytes } from "@raftkv/core/kv";
import type { NodeId } from "@raftkv/core/raft";
import type { FaultPhase } from "./fault.ts";
import { VolumeHost } from "./volume_host.ts";

/** The time between two rounds of requests. */
export const REQUEST_PAUSE_MS = 250;

const FRAME_MS_MAX = 20;

/** Time for several elections. */
const ELECTIONS_MS = 30_000;

/** The settings of the hosts, and the judge of their reads. */
export interface VolumeClusterOptions {
  /** The invariant that a failure names. */
  readonly rule: string;
  /** Whether empty hosts replace their former selves. */
  readonly heals: boolean;
  /** Called for each linearizable read, with the number of acknowledged writes that it lacks. */
  readonly onRead: (host: VolumeHost, missing: number) => void;
}

/** Three or five hosts. */
export class VolumeCluster {
  readonly hosts: VolumeHost[] = [];
  /** The number of reads that each host has served. */
  readonly reads: Map<VolumeHost, number> = new Map();
  readonly #phase: FaultPhase;
  readonly #rule: string;
  #written = 0;
  #acknowledged = 0;

  constructor(phase: FaultPhase, { rule, heals, onRead }: VolumeClusterOptions) {
    const { random, world: { queue } } = phase;
    this.#phase = phase;
    this.#rule = rule;
    const link = { queue, frameMs: () => random() * FRAME_MS_MAX };
    const size = phase.oneOf([3, 3, 5]);
    for (let at = 1; at <= size; at++) {
      const host = new VolumeHost(`v${at}` as NodeId, {
        ...{ link, random, heals, hosts: this.hosts },
        beginRead: (reader) => {
          const expected = this.#acknowledged;
          return (keyCount) => {
            this.reads.set(reader, (this.reads.get(reader) ?? 0) + 1);
            onRead(reader, expected - keyCount);
          };
        },
      });
      this.hosts.push(host);
    }
  }

  /** Starts the hosts, and calls `next` when a write is acknowledged and all have met. */
  found(next: () => void): void {
    for (const host of this.hosts) this.after(this.#phase.between(1, 3_000), () => host.start());
    this.until("a first start succeeds", {
      act: () => this.write(),
      holds: () => this.#acknowledged > 0 && this.hosts.every(({ isSettled }) => isSettled),
      next,
    });
  }

  /** Sends a new key to any host. */
  write(): void {
    const key = keyFromBytes(Uint8Array.from(`${++this.#written}`, (digit) => digit.charCodeAt(0)));
    const put = { kind: "put", key, value: Uint8Array.of(49), encoding: "text" } as const;
    const payload = encodeCommand({ kind: "commit", operations: [put] });
    this.#phase.oneOf(this.hosts).propose(payload, () => this.#acknowledged++);
  }

  /** Draws some of the hosts. */
  someHosts(count: number): ReadonlySet<VolumeHost> {
    const drawn = new Set<VolumeHost>();
    while (drawn.size < count) drawn.add(this.#phase.oneOf(this.hosts));
    return drawn;
  }

  /** Repeats `act` until a condition holds, and then calls `next`. */
  until(what: string, { act, holds, next }: { act(): void; holds(): boolean; next(): void }): void {
    const { queue } = this.#phase.world;
    const endMs = queue.nowMs + ELECTIONS_MS;
    const check = () => {
      if (holds()) return next();
      invariant(queue.nowMs < endMs, `${this.#rule}: ${what}`);
      act();
      this.after(REQUEST_PAUSE_MS, check);
    };
    check();
  }

  /** Does something later. */
  after(delayMs: number, work: () => void): void {
    this.#phase.world.queue.after(delayMs, work);
  }
}
