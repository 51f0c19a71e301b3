/**
 * Members that heal after they lost their volumes, and I56: healing loses nothing. Like
 * `lost_volumes.ts`, the fault strikes a cluster of its own beside that of the run.
 *
 * @module
 */

import { invariant } from "@raftkv/core";
import type { NodeId } from "@raftkv/core/raft";
import type { FaultClass, FaultPhase } from "./fault.ts";
import { VolumeCluster } from "./volume_cluster.ts";
import type { VolumeHost } from "./volume_host.ts";

/** Members with `--heal on` that lose their volumes again and again. */
export const HEALED_VOLUMES: FaultClass = {
  name: "healed_volumes",
  what: "members with empty volumes replace themselves, or wait without a quorum",
  begin: (phase) => new Healing(phase).begin(),
};

const RULE = "I56 healed volumes";
const ROUNDS = 3;

/** Time for several attempts to heal. */
const WATCH_MS = 4_000;

/** One cluster, in which a minority heals several times before a majority is lost. */
class Healing {
  readonly #phase: FaultPhase;
  readonly #cluster: VolumeCluster;
  /** The volume that each id has had. */
  readonly #volumes = new Map<NodeId, string>();

  constructor(phase: FaultPhase) {
    this.#phase = phase;
    this.#cluster = new VolumeCluster(phase, {
      rule: RULE,
      heals: true,
      onRead: ({ id }, missing) =>
        invariant(missing <= 0, `${RULE}: no read misses an acknowledged write`, () => id),
    });
  }

  begin(): void {
    this.#cluster.found(() => this.#round(1));
  }

  #round(round: number): void {
    if (round > ROUNDS) return this.#loseMajority();
    const next = () => this.#round(round + 1);
    if (this.#phase.random() < 0.3) this.#startTwin(next);
    else this.#loseMinority(next);
  }

  /** The others may be away, and a volume may be lost again at any step of its healing. */
  #loseMinority(next: () => void): void {
    const phase = this.#phase;
    const cluster = this.#cluster;
    const lost = cluster.someHosts(phase.oneOf([1, cluster.hosts.length >> 1]));
    const awayMs = phase.oneOf([0, 0, 5_000 * phase.random()]);
    const againMs = phase.oneOf([0, phase.between(1_000, 6_000)]);
    phase.note(`healed_volumes: ${lost.size} of ${cluster.hosts.length}`);
    for (const host of cluster.hosts) {
      if (lost.has(host)) {
        this.#empty(host);
        if (againMs > 0) cluster.after(againMs, () => this.#empty(host));
      } else if (awayMs > 0) {
        host.stop();
        cluster.after(awayMs, () => host.start());
      }
    }
    this.#during(Math.max(awayMs, againMs) + 1, {
      next: () =>
        this.#untilHealed(() => {
          phase.marks.hit(`a member healed after ${againMs > 0 ? "two losses" : "a loss"}`);
          next();
        }),
    });
  }

  /** An empty node starts while the member still runs elsewhere. That member stops, and returns. */
  #startTwin(next: () => void): void {
    const { hosts, reads } = this.#cluster;
    const old = this.#phase.oneOf(hosts);
    // The old node keeps its links, but its URL leads to the empty one.
    const host = hosts[hosts.indexOf(old)] = old.emptyTwin();
    host.start();
    const onHealed = () => {
      old.start();
      const before = reads.get(old);
      this.#during(WATCH_MS, {
        check: () => {
          old.request();
          invariant(reads.get(old) === before, `${RULE}: a replaced member serves no read`);
        },
        next: () => {
          old.stop();
          this.#phase.marks.hit("a member was replaced only once silent, and returned in vain");
          next();
        },
      });
    };
    this.#during(WATCH_MS, {
      check: () => invariant(host.id === null, `${RULE}: no member that answers is replaced`),
      next: () => {
        old.stop();
        this.#untilHealed(onHealed);
      },
    });
  }

  #loseMajority(): void {
    const cluster = this.#cluster;
    const lost = cluster.someHosts((cluster.hosts.length >> 1) + 1);
    const awayMs = this.#phase.oneOf([0, WATCH_MS * this.#phase.random()]);
    for (const host of cluster.hosts) {
      if (lost.has(host)) this.#empty(host);
      else if (awayMs > 0) {
        host.stop();
        cluster.after(awayMs, () => host.start());
      }
    }
    this.#during(2 * WATCH_MS, {
      check: () =>
        invariant(
          [...lost].every(({ id }) => id === null),
          `${RULE}: without a quorum, nodes wait`,
        ),
      next: () => {
        this.#phase.marks.hit("a majority lost its volumes and waited");
        for (const host of cluster.hosts) host.stop();
      },
    });
  }

  #empty(host: VolumeHost): void {
    host.loseVolume();
    host.start();
  }

  #untilHealed(next: () => void): void {
    const { hosts } = this.#cluster;
    this.#cluster.until("every member heals", {
      act: () => this.#load(),
      holds: () => hosts.every(({ isSettled }) => isSettled),
      next,
    });
  }

  #during(durationMs: number, { check, next }: { check?(): void; next(): void }): void {
    const { queue } = this.#phase.world;
    const endMs = queue.nowMs + durationMs;
    const act = () => {
      check?.();
      this.#load();
    };
    this.#cluster.until("time passes", { act, holds: () => queue.nowMs >= endMs, next });
  }

  #load(): void {
    this.#cluster.write();
    for (const host of this.#cluster.hosts) {
      host.request();
      const { id, incarnation, isFenced } = host;
      if (id === null) continue;
      const isOwn = (this.#volumes.get(id) ?? incarnation) === incarnation;
      invariant(isOwn && !isFenced, `${RULE}: each volume has an id of its own`, () => id);
      this.#volumes.set(id, incarnation);
    }
  }
}
