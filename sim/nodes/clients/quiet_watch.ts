// A watch of etcd's API on keys that seldom change, and their writer. The watch is often away while the store
// compacts. It resumes on any node as Go's client does: after its last response, or at its creation.

import { STATE_VERSIONS } from "@raftkv/core/kv";
import type { Site } from "../site/site.ts";
import { EtcdClient, type EtcdResponse } from "./etcd_client.ts";
import { attempt, type Destination, destinationOf, hasStayedUp, type User } from "./request.ts";
import { Failure, type Program } from "./store_client.ts";
import { WatchedKeys } from "./watched_keys.ts";

/** Follows some keys through compactions and restarts. After a cancellation it begins with other keys. */
export class QuietWatch {
  readonly #site: Site;
  readonly #program: Program;
  readonly #prefix: string;
  #keys: WatchedKeys;
  #restarts = 0;
  /** Whether the cluster had the version with resumable watches when the watch was created. */
  #isResumable = false;
  /** Ends the present connection. */
  #leave = new AbortController();
  #isDraining = false;
  #destination: Destination | null = null;

  constructor(site: Site, { program, prefix }: { program: Program; prefix: string }) {
    this.#site = site;
    this.#program = program;
    this.#prefix = prefix;
    this.#keys = this.#newKeys();
  }

  /** Watches and writes until the watch is drained. */
  async run(): Promise<void> {
    const { process, dice } = this.#program;
    this.#site.world.spawn(() => this.#write());
    while (!this.#isDraining) {
      const user = this.#drawUser();
      this.#destination = destinationOf(this.#site, user);
      const leave = this.#leave = new AbortController();
      process.after(dice.logUniform(300, 5_000), () => {
        if (!this.#isDraining) leave.abort();
      });
      await attempt(this.#site, { user, what: "watch" }, () => this.#follow(user.client));
      this.#destination = null;
      await process.wait(dice.logUniform(100, 4_000));
    }
  }

  /**
   * Checks that a node which stays up delivers all events, and ends the watch. In a cluster of an earlier
   * version, the node must also tell it a revision close to `revision`.
   */
  async drain(revision: number): Promise<void> {
    const site = this.#site;
    const destination = this.#destination;
    const keys = this.#keys;
    this.#isDraining = true;
    const recent = revision - site.plan.historyRevisions! / 2;
    const isDone = () =>
      (keys.isComplete && (this.#hasVersion || keys.next > recent)) || destination === null ||
      destination !== this.#destination || !hasStayedUp(site, destination);
    if (!await site.world.until(isDone, DRAIN_MS_MAX)) {
      site.world.fail("watch", `The quiet watch stands at revision ${keys.next} of ${revision}`);
    }
    this.#leave.abort();
  }

  /** Whether the node of the watch has the version with resumable watches. */
  get #hasVersion(): boolean {
    const version = this.#destination?.run.node?.service.clusterVersion ?? 0;
    return version >= STATE_VERSIONS.resumableWatches;
  }

  async #follow(client: EtcdClient): Promise<void> {
    const { world, plan } = this.#site;
    const keys = this.#keys;
    if (keys.next === 0) this.#isResumable = this.#hasVersion;
    const options = { startRevision: keys.next, signal: this.#leave.signal };
    let isOld = false;
    for await (const response of client.watchResponses(keys.prefix, options)) {
      const { created, canceled, events, header: { revision } } = response;
      if (canceled) return this.#onCanceled(response);
      if (created) {
        keys.onCreated(revision);
        isOld = revision > keys.next + 2 * plan.historyRevisions!;
      } else if (events.length > 0) {
        if (isOld) world.hit("a quiet watch resumes after its start was compacted");
        keys.onEvents(events);
      } else if (this.#isResumable) {
        world.fail("watch", `The quiet watch is told revision ${revision}, and has not asked`);
      } else keys.onProgress(revision);
    }
  }

  #onCanceled({ compactRevision }: EtcdResponse): void {
    const { world, store } = this.#site;
    // A restore raises the floor above its own revision.
    const isBelowFloor = this.#keys.next === store.restoredRevision;
    if (this.#isResumable && !isBelowFloor && this.#keys.isQuietBefore(compactRevision)) {
      world.fail(
        "watch",
        `The quiet watch cannot resume at ${this.#keys.next}, and missed nothing`,
      );
    }
    world.hit("a quiet watch ends since its events were compacted");
    this.#keys = this.#newKeys();
  }

  async #write(): Promise<void> {
    const { process, dice } = this.#program;
    while (!this.#isDraining) {
      const user = this.#drawUser();
      if (dice.chance(0.3)) await this.#fillHistory(user);
      else await this.#change(user);
      await process.wait(dice.logUniform(100, 2_500));
    }
  }

  async #change(user: EtcdUser): Promise<void> {
    const { dice } = this.#program;
    const kind = dice.pick(
      ["put", "put", "put", "delete", "delete", "delete", "expiring"] as const,
    )!;
    const key = `${this.#keys.prefix}${dice.pick(["a", "b"])}`;
    const change = this.#keys.begin({ expires: kind === "expiring" });
    const request = { user, what: `${kind} ${key}`, isWrite: true };
    const result = await attempt(this.#site, request, () => {
      if (kind === "delete") return user.client.delete(key);
      return kind === "put" ? user.client.put(key, 0) : user.client.putExpiring(key);
    });
    if (!(result instanceof Failure)) change.revision = result;
  }

  /** Writes more revisions than the history keeps. */
  async #fillHistory(user: EtcdUser): Promise<void> {
    const length = 1.25 * this.#site.plan.historyRevisions!;
    const put = () => user.client.put(`${this.#prefix}other`, 0);
    const request = { user, what: `${length} puts`, isWrite: true };
    await attempt(this.#site, request, () => Promise.all(Array.from({ length }, put)));
  }

  #newKeys(): WatchedKeys {
    return new WatchedKeys(this.#site.world, `${this.#prefix}${this.#restarts++}/`);
  }

  #drawUser(): EtcdUser {
    const endpoints = [this.#program.dice.pick([...this.#site.machines])!.url];
    const program = { ...this.#program, endpoints };
    return { name: "the quiet watcher", client: new EtcdClient(program), program };
  }
}

interface EtcdUser extends User {
  readonly client: EtcdClient;
}

/** The time after the last fault in which it must have been told. */
const DRAIN_MS_MAX = 40_000;
