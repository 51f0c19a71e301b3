// Tests the client's `mirror` and `register` with a fleet of simulated services, which `../run.ts`
// keeps running through faults and disasters. Each service mirrors a prefix and registers a key
// under it. Some services want the same key. Another client, the meddler, edits, deletes and takes
// over their keys, and writes two settings in one transaction.
//
// Once the faults have ended, each mirror must show the current keys (I91). Each wanted key must be
// listed: it exists with a lease and the value of a running service (I92). `../checks/mirrors.ts`
// and `../checks/registrations.ts` have the full rules.
//
// A violation:
// 1. A partition lets the lease of a service expire, and its key is deleted.
// 2. The partition ends, and the client does not register the key again.
// 3. The key is still missing 40 seconds later, which breaks I92.
//
// Exceptions:
// - A service need not be listed or current if none of its endpoints is a member, or if it has
//   connected to a stray (a node of another store). It is then restarted. `long_lived.ts` checks
//   which store a client chooses.
// - A call may fail with `different_clusters` after the service has connected to a stray, or after
//   the store was replaced.
// - The check deletes the meddler's keys that have no lease, since a service would wait for them
//   for ever. It leaves an edited key if the service that created it still runs and cannot have
//   changed stores. That service must undo the edit.

import { connect, type ConnectedClient, type Mirror, put, type Registration } from "@raftkv/client";
import { checkMirrorStatesMatchStore, describeMirrorState } from "../checks/mirrors.ts";
import {
  describeKeyValueRevisions,
  type ObservedKey,
  PrefixHistory,
} from "../checks/prefix_history.ts";
import { RegistrationWriteChecker } from "../checks/registrations.ts";
import type { Operator } from "../operator/operator.ts";
import type { OptionalRunFeature } from "../plan.ts";
import type { InvariantKey } from "../rules.ts";
import type { Store } from "../site/store.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import { isRequestFailure } from "../workloads/checkers/failures.ts";
import type { Prng } from "../world/prng.ts";
import { Process } from "../world/process.ts";
import { connectOptionsOf } from "./native_client.ts";
import { failUnlessExpected, USER_ADDRESSES } from "./virtual_user.ts";

/**
 * The optional feature of a run in which simulated services use the client's `mirror` and
 * `register`.
 */
export const SERVICE_FLEET_FEATURE: OptionalRunFeature = {
  name: "fleet",
  what: "services mirror a prefix and register their keys, while somebody meddles with those",
  share: 0.12,
};

const PREFIX = "fleet/";
const REGISTRATION_KEY_CHOICES = ["services/a", "services/b", "services/c", "services/d"];
const SERVICE_COUNT = 4;
const TTL_SECONDS = 3;
const SERVICE_LIFETIME_MS_MEAN = 40_000;
const KEY_TAMPER_INTERVAL_MS_MEAN = 700;
const POLL_MS = 200;

/** The time in which a service must recover, even if some of its endpoints do not respond. */
const SERVICE_RECOVERY_MS_MAX = 40_000;

/**
 * If closing a service takes less than this, no request can have timed out, so the close must have
 * revoked the lease.
 */
const CLOSE_WITHOUT_TIMEOUT_MS_MAX = 900;

interface Service {
  /** The name of the service, which is also the value that it registers. */
  readonly name: string;
  /** The key that the service registers, without the prefix. */
  readonly wanted: string;
  readonly kv: ConnectedClient;
  readonly process: Process;
  readonly endpoints: readonly string[];
  readonly firstStore: Store;
  mirror?: Mirror<string>;
  registration?: Registration;
}

/**
 * The simulated services of a run, which each mirror a prefix and register a key under it. Create
 * it before the first node starts, so that it sees every change.
 */
export class ServiceFleet {
  readonly #operator: Operator;
  readonly #site: VirtualCluster;
  readonly #prng: Prng;
  readonly #history: PrefixHistory;
  readonly #checker: RegistrationWriteChecker;
  readonly #services = new Set<Service>();
  #count = 0;
  /**
   * Whether a check is in progress. No other client edits the keys then, and no service is ended at
   * random.
   */
  #isChecking = false;
  #isOver = false;

  constructor(operator: Operator) {
    const { site } = operator;
    this.#operator = operator;
    this.#site = site;
    this.#prng = site.world.prngFor("fleet");
    this.#history = new PrefixHistory(site, PREFIX);
    this.#checker = new RegistrationWriteChecker(site.world);
    this.#history.onChange = (change) => this.#checker.onChange(change);
  }

  /** Starts the services, and the client that edits and deletes their keys at random. */
  start(): void {
    this.#repeat(POLL_MS, () => this.#supervise());
    this.#repeat(KEY_TAMPER_INTERVAL_MS_MEAN, async () => {
      if (!this.#isChecking) await this.#operator.command((kv) => this.#meddle(kv));
    });
  }

  /**
   * Checks that each service's key exists with a lease, and that all mirrors are current. It then
   * closes one service, whose key must disappear. The caller must have ended all faults.
   */
  async check(): Promise<void> {
    const { world, store } = this.#site;
    this.#isChecking = true;
    await this.#settle();
    world.hit("a fleet is listed and current");
    if ([...this.#services].some(({ firstStore }) => firstStore !== store)) {
      world.hit("a mirror and a registration outlive their store");
    }
    const isListed = ({ name }: Service) =>
      this.#history.current?.some(({ value }) => value === name);
    const service = [...this.#services].find((each) => each.registration && isListed(each));
    if (service !== undefined) {
      const startMs = world.nowMs;
      await this.#close(service);
      if (world.nowMs - startMs < CLOSE_WITHOUT_TIMEOUT_MS_MAX && isListed(service)) {
        world.fail("registration", `${service.name} is listed after its close`);
      }
    }
    this.#isChecking = false;
  }

  /** Closes all services, and waits until their keys are gone. */
  async end(): Promise<void> {
    this.#isOver = true;
    await Promise.all([...this.#services].map((service) => this.#close(service)));
    await this.#settle();
  }

  #repeat(meanMs: number, step: () => void | Promise<void>): void {
    const { world } = this.#site;
    world.spawn(async () => {
      while (!this.#isOver) {
        await step();
        await world.sleep(this.#prng.waitMs(meanMs));
      }
    });
  }

  /** Kills or closes services at random, and starts a new one if too few are running. */
  #supervise(): void {
    const prng = this.#prng;
    for (const service of this.#services) {
      if (this.#isChecking || !prng.chance(POLL_MS / SERVICE_LIFETIME_MS_MEAN)) continue;
      if (prng.chance(0.3)) this.#kill(service);
      else this.#site.world.spawn(() => this.#close(service));
    }
    if (this.#services.size < SERVICE_COUNT) this.#launch();
  }

  #launch(): void {
    const { world, network, store, application: { token } } = this.#site;
    const name = `service ${++this.#count}`;
    const prng = world.prngFor(name);
    const endpoints = prng.shuffled(this.#operator.trusted).map(({ url }) => url);
    if (endpoints.length === 0) return;
    const process = new Process(world, prng.pick(USER_ADDRESSES)!);
    const program = { network, process, prng, endpoints, token, timeoutMs: 3_000 };
    const kv = connect({
      ...connectOptionsOf(program, prng.pick(["HTTP", "WebSocket"] as const)),
      onError: ({ message }) => world.note(`${name}: ${message}`),
    });
    const wanted = prng.pick(REGISTRATION_KEY_CHOICES)!;
    const service: Service = { name, wanted, kv, process, endpoints, firstStore: store };
    world.note(`${name} starts for ${wanted}`);
    this.#services.add(service);
    this.#checker.open(name);
    kv.register(PREFIX + wanted, name, { ttl: TTL_SECONDS })
      .then((registration) => service.registration = registration)
      .catch((error) => this.#onRejected(service, { error, rule: "registration" }));
    const mayHaveMoved = () => this.#mayHaveMoved(service);
    const reader = { name, world, history: this.#history, mayHaveMoved };
    kv.mirror<string>(PREFIX)
      .then((mirror) => checkMirrorStatesMatchStore(service.mirror = mirror, reader))
      .catch((error) => this.#onRejected(service, { error, rule: "mirror" }));
  }

  #onRejected(service: Service, { error, rule }: { error: unknown; rule: InvariantKey }): void {
    if (!this.#services.has(service) && error instanceof DOMException) return;
    const isSplit = isRequestFailure(error) && error.code === "different_clusters";
    if (!isSplit || !this.#mayHaveMoved(service)) {
      failUnlessExpected(this.#site, error, { who: service.name, rule });
    }
    this.#kill(service);
  }

  #mayHaveMoved({ firstStore, process }: Service): boolean {
    return firstStore !== this.#site.store || this.#site.straysMetBy(process).length > 0;
  }

  /** Ends a service cleanly, by closing either its registration or just its client. */
  async #close(service: Service): Promise<void> {
    this.#forget(service, "closes");
    if (this.#prng.chance(0.5)) await service.registration?.close();
    else await service.kv.close();
    service.process.kill({ isPowerCut: false });
  }

  #kill(service: Service): void {
    this.#forget(service, "dies");
    service.process.kill({ isPowerCut: false });
  }

  #forget(service: Service, what: string): void {
    this.#site.world.note(`${service.name} ${what}`);
    this.#services.delete(service);
    this.#checker.end(service.name);
  }

  async #meddle(kv: Pick<ConnectedClient, "txn" | "put" | "delete">): Promise<void> {
    const prng = this.#prng;
    const value = `meddler ${++this.#count}`;
    const key = PREFIX + prng.pick(REGISTRATION_KEY_CHOICES)!;
    if (prng.chance(0.6)) {
      await kv.txn().then(put(`${PREFIX}host`, value), put(`${PREFIX}password`, value)).commit();
      return;
    }
    if (prng.chance(0.6)) await kv.delete(key);
    if (prng.chance(0.6)) await kv.put(key, value, prng.chance(0.5) ? { ttl: TTL_SECONDS } : {});
  }

  /**
   * Waits until the keys in the store match the services and their mirrors. Fails the run if that
   * takes longer than `SERVICE_RECOVERY_MS_MAX`.
   */
  async #settle(): Promise<void> {
    const { world } = this.#site;
    const endMs = world.nowMs + SERVICE_RECOVERY_MS_MAX;
    for (;;) {
      for (const service of this.#services) if (this.#isExcused(service)) this.#kill(service);
      const rows = this.#history.current;
      const problem = rows && this.#problemOf(rows);
      if (problem === null) return;
      if (problem !== undefined && world.nowMs > endMs) {
        return world.fail(
          problem.rule,
          `${problem.what}\nThe store has: ${describeKeyValueRevisions(rows!)}`,
        );
      }
      for (const { name, modRevision } of rows?.filter((row) => this.#isAbandoned(row)) ?? []) {
        await this.#operator.command((kv) =>
          kv.delete(PREFIX + name, { ifUnchanged: { modRevision } })
        );
      }
      await world.sleep(POLL_MS);
    }
  }

  #isExcused({ endpoints, process }: Service): boolean {
    const site = this.#site;
    return site.straysMetBy(process).length > 0 ||
      ![...site.members].some(({ url }) => endpoints.includes(url));
  }

  #isAbandoned(row: ObservedKey): boolean {
    if (
      row.hasLease || !REGISTRATION_KEY_CHOICES.includes(row.name) ||
      !row.value.startsWith("meddler")
    ) return false;
    const creators = this.#checker.creatorsOf(row);
    return ![...this.#services].some((each) =>
      creators.has(each.name) && !this.#mayHaveMoved(each)
    );
  }

  #problemOf(
    rows: readonly ObservedKey[],
  ): { readonly rule: InvariantKey; readonly what: string } | null {
    const left = rows.find((row) => this.#checker.isLeftOver(row));
    if (left !== undefined) return { rule: "registration", what: `${left.value} stays listed` };
    for (const { name, wanted, mirror } of this.#services) {
      if (!rows.some((row) => row.name === wanted && this.#checker.isListed(row))) {
        return { rule: "registration", what: `${name} does not list ${wanted}` };
      }
      const shown = mirror && describeMirrorState(mirror.state);
      if (shown !== describeKeyValueRevisions(rows)) {
        return { rule: "mirror", what: `${name} shows: ${shown}` };
      }
    }
    return null;
  }
}
