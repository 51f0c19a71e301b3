/**
 * Members that return with empty volumes, and I55: lost data never look healthy. A lost majority
 * breaks every other invariant, so the fault strikes a cluster of its own beside that of the run.
 *
 * @module
 */

import { invariant } from "@raftkv/core";
import { encodeCommand, keyFromBytes } from "@raftkv/core/kv";
import type { NodeId } from "@raftkv/core/raft";
import type { FaultClass, FaultPhase } from "./fault.ts";
import { VolumeHost } from "./volume_host.ts";

/** A minority or a majority of members that lose their volumes. */
export const LOST_VOLUMES: FaultClass = {
  name: "lost_volumes",
  what: "members come back with empty volumes: they end, and serve no second store",
  begin: (phase) => new VolumeLoss(phase).begin(),
};

const RULE = "I55 lost volumes";
const REQUEST_PAUSE_MS = 250;
const FRAME_MS_MAX = 20;

/** Time for a few attempts to link up. */
const HANDSHAKES_MS = 1_000;

/** Time for several elections. */
const ELECTIONS_MS = 30_000;

const WRITE = encodeCommand({
  kind: "commit",
  operations: [
    {
      kind: "put",
      key: keyFromBytes(Uint8Array.of(97)),
      value: Uint8Array.of(49),
      encoding: "text",
    },
  ],
});

/** One cluster, from its first start until all members that lost their volumes have ended. */
class VolumeLoss {
  readonly #phase: FaultPhase;
  readonly #hosts: VolumeHost[] = [];
  readonly #lost = new Set<VolumeHost>();
  /** Until this time a second store may serve: no member with data has answered its founders. */
  #excusedUntilMs = -Infinity;
  #servedMs = -Infinity;

  constructor(phase: FaultPhase) {
    const { random, world: { queue } } = phase;
    this.#phase = phase;
    const link = { queue, frameMs: () => random() * FRAME_MS_MAX };
    const onRead = (host: VolumeHost, keyCount: number) => this.#onRead(host, keyCount);
    const size = phase.oneOf([3, 3, 5]);
    for (let at = 1; at <= size; at++) {
      this.#hosts.push(
        new VolumeHost(`v${at}` as NodeId, { link, random, hosts: this.#hosts, onRead }),
      );
    }
  }

  begin(): void {
    for (const host of this.#hosts) this.#after(this.#phase.between(1, 3_000), () => host.start());
    this.#until("a first start succeeds", {
      act: () => this.#phase.oneOf(this.#hosts).request(WRITE),
      holds: () => this.#hosts.every(({ isSettled }) => isSettled),
      next: () => this.#loseVolumes(),
    });
  }

  #loseVolumes(): void {
    const phase = this.#phase;
    const { nowMs } = phase.world.queue;
    const count = 1 + Math.floor(phase.random() * (this.#hosts.length - 1));
    while (this.#lost.size < count) this.#lost.add(phase.oneOf(this.#hosts));
    const isMajority = 2 * count > this.#hosts.length;
    const others = phase.oneOf(["running", "old", "away", "away"] as const);
    const awayMs = others === "away" ? 8_000 * phase.random() : 0;
    phase.note(`lost_volumes: ${count} of ${this.#hosts.length}, the others are ${others}`);
    let unwarned = 0;
    for (const host of this.#hosts) {
      if (this.#lost.has(host)) {
        const delayMs = phase.between(1, 3_000);
        if (delayMs < awayMs) unwarned++;
        host.loseVolume();
        this.#after(delayMs, () => host.start());
      } else if (others !== "running") {
        host.stop();
        this.#after(awayMs, () => host.start({ isOldRelease: others === "old" }));
      }
    }
    if (2 * unwarned > this.#hosts.length) this.#excusedUntilMs = nowMs + awayMs + HANDSHAKES_MS;
    this.#until("the empty nodes end, and a majority with data serves on", {
      act: () => this.#hosts.forEach((host) => host.request()),
      holds: () =>
        [...this.#lost].every(({ isFenced }) => isFenced) &&
        (isMajority || this.#servedMs > phase.world.queue.nowMs - REQUEST_PAUSE_MS),
      next: () => {
        phase.marks.hit(`a ${isMajority ? "majority" : "minority"} lost its volumes and ended`);
        for (const host of this.#hosts) host.stop();
      },
    });
  }

  #onRead({ member }: VolumeHost, keyCount: number): void {
    const { marks, world: { queue: { nowMs } } } = this.#phase;
    invariant(
      keyCount > 0 || nowMs < this.#excusedUntilMs,
      `${RULE}: no read misses an acknowledged write while a member with data answers`,
      () => member,
    );
    if (keyCount > 0) this.#servedMs = nowMs;
    else marks.hit("a second store served until a member with data returned");
  }

  /** Repeats `act` until a condition holds, and then calls `next`. */
  #until(
    what: string,
    { act, holds, next }: { act(): void; holds(): boolean; next(): void },
  ): void {
    const { queue } = this.#phase.world;
    const endMs = queue.nowMs + ELECTIONS_MS;
    const check = () => {
      const ended = this.#hosts.find((host) => host.isFenced && !this.#lost.has(host));
      invariant(ended === undefined, `${RULE}: no member with data ends`, () => ended?.member);
      if (holds()) return next();
      invariant(queue.nowMs < endMs, `${RULE}: ${what}`);
      act();
      this.#after(REQUEST_PAUSE_MS, check);
    };
    check();
  }

  #after(delayMs: number, work: () => void): void {
    this.#phase.world.queue.after(delayMs, work);
  }
}
