// I27, for a watch of etcd's API on keys that seldom change: The watch misses no event. A node
// cancels it as compacted only if its keys may have changed in the compacted revisions.
//
// `load.ts` runs this watch when the nodes keep only a short history. The watch is often
// disconnected while the store compacts. It resumes on a random node as etcd's Go client does:
// after its last response, or at the revision of its creation. This file also writes the watched
// keys.
//
// A violation:
// 1. The watch disconnects at revision 10.
// 2. Other keys change, and the store compacts up to revision 60.
// 3. The watch resumes, and the node cancels it although it has missed nothing.
//
// Exceptions:
// - A cancellation is accepted after an expiring, failed or unfinished write of the watched keys.
//   The checker does not know the revision of that change.
// - It is accepted if the watch resumes at the revision at which the store was restored. A restore
//   compacts that revision too.

import type { VirtualCluster } from "../site/virtual_cluster.ts";
import { check } from "../workloads/checkers/failures.ts";
import type { WriteLedger } from "../workloads/checkers/ledger.ts";
import { WatchChecker } from "../workloads/checkers/watch_checker.ts";
import { EtcdClient, type EtcdResponse, toWatchMessages } from "./etcd_client.ts";
import {
  type DestinationNode,
  hasStayedUpAsMember,
  runningNodeAtFirstEndpoint,
} from "./node_checks.ts";
import type { ClientProgram } from "./store_client.ts";
import { failUnlessExpected } from "./virtual_user.ts";

/** The keys of one watch, and the progress of that watch. */
interface WatchScopeAndProgress {
  readonly prefix: string;
  readonly matches: (key: string) => boolean;
  /** The revision at which the watch resumes; 0 until it is created. */
  next: number;
  /**
   * The number of changes to the watched keys whose revision is unknown: failed or unfinished
   * writes, and expiries.
   */
  unknownChangeCount: number;
  checker?: WatchChecker;
}

/**
 * Runs an etcd watch on a prefix that seldom changes, through compactions and restarts, and checks
 * that it misses no event. After a node cancels the watch, it starts one on a new prefix.
 */
export class RareChangeWatchChecker {
  readonly #site: VirtualCluster;
  readonly #program: ClientProgram;
  readonly #ledger: WriteLedger;
  #keys: WatchScopeAndProgress;
  #count = 0;
  /** Ends the watch's current connection. */
  #leave = new AbortController();
  #isDraining = false;
  #destination: DestinationNode | null = null;

  constructor(
    site: VirtualCluster,
    { program, ledger }: { program: ClientProgram; ledger: WriteLedger },
  ) {
    this.#site = site;
    this.#program = program;
    this.#ledger = ledger;
    this.#keys = this.#newKeys();
  }

  /** Watches and writes until `drain` is called. */
  async run(): Promise<void> {
    const { process, prng } = this.#program;
    this.#site.world.spawn(() => this.#write());
    while (!this.#isDraining) {
      const program = this.#atAnyNode();
      this.#destination = runningNodeAtFirstEndpoint(this.#site, program);
      const leave = this.#leave = new AbortController();
      process.after(prng.logUniform(300, 5_000), () => {
        if (!this.#isDraining) leave.abort();
      });
      await this.#follow(new EtcdClient(program)).catch(this.#onError);
      this.#destination = null;
      await process.wait(prng.logUniform(100, 4_000));
    }
  }

  /**
   * Waits until the watch has received all events, and ends it. The run fails if that takes too
   * long at a node that stays up.
   */
  async drain(): Promise<void> {
    const { revision } = this.#ledger;
    const site = this.#site;
    const destination = this.#destination;
    const keys = this.#keys;
    this.#isDraining = true;
    const due = this.#ledger.lastRevisionOf(keys.matches);
    const isDone = () =>
      (keys.checker?.revision ?? due) >= due ||
      destination === null ||
      destination !== this.#destination || !hasStayedUpAsMember(site, destination) ||
      !this.#program.process.isAlive;
    if (!await site.world.until(isDone, WATCH_CATCH_UP_MS_MAX)) {
      site.world.fail("watch", `The quiet watch stands at revision ${keys.next} of ${revision}`);
    }
    this.#leave.abort();
  }

  async #follow(client: EtcdClient): Promise<void> {
    const { world, plan } = this.#site;
    const keys = this.#keys;
    const options = { startRevision: keys.next, signal: this.#leave.signal };
    let isOld = false;
    for await (const response of client.watchResponses(keys.prefix, options)) {
      const { created, canceled, events, header: { revision } } = response;
      if (canceled) return this.#onCanceled(response);
      if (created) {
        keys.next ||= revision;
        keys.checker ??= new WatchChecker(this.#ledger, { ...keys, after: revision });
        isOld = revision > keys.next + 2 * plan.historyRevisions!;
        continue;
      }
      check.watch(events.length > 0, `It is told ${revision} unasked`);
      if (events.length > 0 && isOld) {
        world.hit("a quiet watch resumes after its start was compacted");
      }
      for (const message of toWatchMessages(response)) {
        // A watch that resumes at its creation also gets the events of that revision.
        const isOfCreation = message.revision === keys.next && keys.next === keys.checker!.revision;
        if (!isOfCreation) keys.checker!.onMessage(message);
      }
      keys.next = keys.checker!.revision + 1;
    }
  }

  #onCanceled({ compactRevision }: EtcdResponse): void {
    const { world, store } = this.#site;
    const { next, unknownChangeCount, matches } = this.#keys;
    const mayHaveMissed = unknownChangeCount > 0 ||
      this.#ledger.changes(matches).some(({ revision }) =>
        next < revision && revision < compactRevision
      );
    // A restore compacts its own revision too, so a watch cannot resume there.
    const hasCause = mayHaveMissed || next === store.restoredRevision;
    check.watch(hasCause, `It cannot resume at ${next}, and missed nothing`);
    world.hit("a quiet watch ends since its events were compacted");
    this.#keys = this.#newKeys();
  }

  async #write(): Promise<void> {
    const { process, prng } = this.#program;
    while (!this.#isDraining) {
      const client = new EtcdClient(this.#atAnyNode());
      await (prng.chance(0.3) ? this.#fillHistory(client) : this.#change(client)).catch(
        this.#onError,
      );
      await process.wait(prng.logUniform(100, 2_500));
    }
  }

  async #change(client: EtcdClient): Promise<void> {
    const { prng } = this.#program;
    const keys = this.#keys;
    const key = `${keys.prefix}${prng.pick(["a", "b"])}`;
    const value = ++this.#count;
    keys.unknownChangeCount++;
    if (prng.chance(0.15)) {
      await this.#ledger.write(
        [{ key, value, ttlMs: 1_000 }],
        () => client.putExpiring(key, value),
      );
      return;
    }
    if (prng.chance(0.5)) await this.#ledger.write([{ key }], () => client.delete(key));
    else await this.#ledger.write([{ key, value }], () => client.put(key, value));
    keys.unknownChangeCount--;
  }

  /**
   * Writes an unwatched key more often than the history has revisions, which forces a compaction.
   */
  async #fillHistory(client: EtcdClient): Promise<void> {
    const length = 1.25 * this.#site.plan.historyRevisions!;
    await Promise.all(Array.from({ length }, () => client.put("own/busy", 0)));
  }

  #newKeys(): WatchScopeAndProgress {
    const prefix = `data/quiet/${++this.#count}/`;
    return { prefix, matches: (key) => key.startsWith(prefix), next: 0, unknownChangeCount: 0 };
  }

  #atAnyNode(): ClientProgram {
    return {
      ...this.#program,
      endpoints: [this.#program.prng.pick([...this.#site.machines])!.url],
    };
  }

  readonly #onError = (error: unknown): void =>
    failUnlessExpected(this.#site, error, { who: "the quiet watch", rule: "watch" });
}

/** The time after the last fault within which the watch must have received all events. */
const WATCH_CATCH_UP_MS_MAX = 40_000;
