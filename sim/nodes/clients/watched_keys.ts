// Checks that a watch of keys which are overwritten, deleted and expire misses no event. Each acknowledged
// change must have its event, and the versions of a key must follow each other. The latter covers expiries
// and writes of unknown outcome.

import type { World } from "../world/world.ts";
import type { EtcdResponse } from "./etcd_client.ts";

/** A write of one key. */
export interface Change {
  /** Null while the outcome is unknown, and 0 if it has changed nothing. */
  revision: number | null;
  /** Whether a lease deletes the key later. */
  readonly expires: boolean;
}

/** The changes below a prefix, and the events that one watch has had of them. */
export class WatchedKeys {
  readonly prefix: string;
  /** The revision at which the watch resumes; 0 until it is created. */
  next = 0;
  readonly #world: World;
  readonly #changes: Change[] = [];
  #createdRevision = Infinity;
  readonly #eventRevisions = new Set<number>();
  /** The version of each key by its last event; 0 after a deletion. */
  readonly #versions = new Map<string, number>();

  constructor(world: World, prefix: string) {
    this.#world = world;
    this.prefix = prefix;
  }

  /** Whether the watch has had all acknowledged changes. */
  get isComplete(): boolean {
    return this.#missing().length === 0;
  }

  /** Returns a new change, whose outcome is unknown until the caller sets it. */
  begin({ expires }: Pick<Change, "expires">): Change {
    const change = { revision: null, expires };
    this.#changes.push(change);
    return change;
  }

  /** Whether it is certain that no key has changed after the watch's next revision and before `end`. */
  isQuietBefore(end: number): boolean {
    return this.#changes.every(({ revision, expires }) =>
      revision !== null && !expires && (revision <= this.next || revision >= end)
    );
  }

  onCreated(revision: number): void {
    if (this.next === 0) this.next = this.#createdRevision = revision;
  }

  onEvents(events: EtcdResponse["events"]): void {
    for (const { kv: { key, version, modRevision } } of events) {
      const name = new TextDecoder().decode(key);
      const before = this.#versions.get(name);
      const follows = before === undefined || (version === 0 ? before > 0 : version === before + 1);
      if (!follows || modRevision < this.next) {
        this.#fail(`gets version ${version} of ${name} after ${before}, at ${modRevision}`);
      }
      this.#versions.set(name, version);
      this.#eventRevisions.add(modRevision);
    }
    this.onProgress(events.at(-1)!.kv.modRevision);
  }

  onProgress(revision: number): void {
    const missed = this.#missing().find((each) => each <= revision);
    if (missed !== undefined) this.#fail(`reaches ${revision} without the event of ${missed}`);
    this.next = revision + 1;
  }

  #missing(): number[] {
    return this.#changes.map(({ revision }) => revision ?? 0)
      .filter((revision) =>
        revision > this.#createdRevision && !this.#eventRevisions.has(revision)
      );
  }

  #fail(evidence: string): void {
    this.#world.fail("watch", `The watch of ${this.prefix} from revision ${this.next} ${evidence}`);
  }
}
