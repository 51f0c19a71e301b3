/**
 * Members that return with empty volumes, and I55: lost data never look healthy. A lost majority
 * breaks every other invariant, so the fault strikes a cluster of its own beside that of the run.
 *
 * @module
 */

import { invariant } from "@raftkv/core";
import type { FaultClass, FaultPhase } from "./fault.ts";
import { REQUEST_PAUSE_MS, VolumeCluster } from "./volume_cluster.ts";
import type { VolumeHost } from "./volume_host.ts";

/** A minority or a majority of members that lose their volumes. */
export const LOST_VOLUMES: FaultClass = {
  name: "lost_volumes",
  what: "members come back with empty volumes: they end, and serve no second store",
  begin: (phase) => new VolumeLoss(phase).begin(),
};

const RULE = "I55 lost volumes";

/** Time for a few attempts to link up. */
const HANDSHAKES_MS = 1_000;

/** One cluster, from its first start until all members that lost their volumes have ended. */
class VolumeLoss {
  readonly #phase: FaultPhase;
  readonly #cluster: VolumeCluster;
  /** Until this time a second store may serve: no member with data has answered its founders. */
  #excusedUntilMs = -Infinity;
  #servedMs = -Infinity;

  constructor(phase: FaultPhase) {
    this.#phase = phase;
    const onRead = (host: VolumeHost, missing: number) => this.#onRead(host, missing);
    this.#cluster = new VolumeCluster(phase, { rule: RULE, heals: false, onRead });
  }

  begin(): void {
    this.#cluster.found(() => this.#loseVolumes());
  }

  #loseVolumes(): void {
    const phase = this.#phase;
    const cluster = this.#cluster;
    const { hosts } = cluster;
    const { nowMs } = phase.world.queue;
    const count = 1 + Math.floor(phase.random() * (hosts.length - 1));
    const lost = cluster.someHosts(count);
    const isMajority = 2 * count > hosts.length;
    const others = phase.oneOf(["running", "old", "away", "away"] as const);
    const awayMs = others === "away" ? 8_000 * phase.random() : 0;
    phase.note(`lost_volumes: ${count} of ${hosts.length}, the others are ${others}`);
    let unwarned = 0;
    for (const host of hosts) {
      if (lost.has(host)) {
        const delayMs = phase.between(1, 3_000);
        if (delayMs < awayMs) unwarned++;
        host.loseVolume();
        cluster.after(delayMs, () => host.start());
      } else if (others !== "running") {
        host.stop();
        cluster.after(awayMs, () => host.start({ isOldRelease: others === "old" }));
      }
    }
    if (2 * unwarned > hosts.length) this.#excusedUntilMs = nowMs + awayMs + HANDSHAKES_MS;
    cluster.until("the empty nodes end, and a majority with data serves on", {
      act: () => hosts.forEach((host) => host.request()),
      holds: () => {
        const ended = hosts.find((host) => host.isFenced && !lost.has(host));
        invariant(ended === undefined, `${RULE}: no member with data ends`, () => ended?.member);
        return [...lost].every(({ isFenced }) => isFenced) &&
          (isMajority || this.#servedMs > phase.world.queue.nowMs - REQUEST_PAUSE_MS);
      },
      next: () => {
        phase.marks.hit(`a ${isMajority ? "majority" : "minority"} lost its volumes and ended`);
        for (const host of hosts) host.stop();
      },
    });
  }

  #onRead({ member }: VolumeHost, missing: number): void {
    const { marks, world: { queue: { nowMs } } } = this.#phase;
    invariant(
      missing <= 0 || nowMs < this.#excusedUntilMs,
      `${RULE}: no read misses an acknowledged write while a member with data answers`,
      () => member,
    );
    if (missing <= 0) this.#servedMs = nowMs;
    else marks.hit("a second store served until a member with data returned");
  }
}
