// I69: A client keeps using its store while that store serves, and moves to a store that replaces
// it.
//
// `../run.ts` checks this with two long-lived real clients that run through all faults and
// disasters. Each writes one new key after another. Unlike the clients of the workloads, they may
// connect to a stray, which is a node of another store.
//
// A violation:
// 1. A client writes a key to the real store.
// 2. A stray node with an empty store starts at one of its endpoints.
// 3. The client writes its next key to the stray, while the real store still has a leader.
//
// Exceptions:
// - Two writes are compared only at a leader that has had its quorum since before the first, while
//   no fault delayed a response. A client may otherwise conclude that its store is gone.
// - A client need not follow the new store if none of its endpoints is a member.
// - A write may fail with `different_clusters` if the client has recently met a stray, or began at
//   one. It may also fail with that code if a later store runs at an endpoint that the client never
//   knew as a member.
// - A client that began at a stray is restarted once the stray is gone. It could not know the
//   real store.

import { type Client, connect } from "@raftkv/client";
import { type Operator, resultOrFailure } from "../operator/operator.ts";
import type { Machine } from "../site/machine.ts";
import type { NodeRun } from "../site/node_run.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import { Process } from "../world/process.ts";
import { connectOptionsOf } from "./native_client.ts";
import { type ClientProgram, Failure } from "./store_client.ts";
import { failUnlessExpected } from "./virtual_user.ts";

/** An acknowledged write. */
interface AcknowledgedWrite {
  readonly key: string;
  readonly startMs: number;
}

interface LongLivedClient {
  readonly name: string;
  readonly client: Client;
  readonly program: ClientProgram;
  /**
   * Whether a later store than the client's first runs at one of its endpoints, which the client
   * cannot have known as a member.
   */
  readonly seesUnknownStore: () => boolean;
  /**
   * Whether a write succeeded before the client connected to any node of another store. If so, the
   * client began at the real store.
   */
  hasBegunAtRealStore?: boolean;
  /** The times at which the client's requests began. */
  readonly startsMs: number[];
  last: AcknowledgedWrite | null;
}

/**
 * Runs two clients through all faults and disasters, one over HTTP and one over WebSockets. It
 * checks that each keeps to its store, and moves to a store that replaces it (I69).
 */
export class LongLivedClients {
  /**
   * Whether a disaster, or a mistake that breaks Raft's assumptions, is in progress. The clients
   * then write more often, as they do while a node of another store runs, and are not restarted at
   * random.
   */
  isBusy = false;
  readonly #operator: Operator;
  readonly #site: VirtualCluster;
  readonly #current = new Map<string, LongLivedClient>();
  /** The time since which each leader has had its quorum, without any fault. */
  readonly #steadyMs = new WeakMap<NodeRun, number>();
  #count = 0;
  #isOver = false;

  constructor(operator: Operator) {
    this.#operator = operator;
    this.#site = operator.site;
  }

  /** Starts the two clients. */
  start(): void {
    const { world } = this.#site;
    world.spawn(() => this.#live("HTTP"));
    world.spawn(() => this.#live("WebSocket"));
    this.#observe();
  }

  /** Kills the two clients. */
  end(): void {
    this.#isOver = true;
    for (const { program } of this.#current.values()) program.process.kill({ isPowerCut: false });
  }

  /**
   * Checks that each client with a member among its endpoints completes a new write. The caller
   * must ensure that only one store is still running.
   */
  async checkFollowing(): Promise<void> {
    const { world, members } = this.#site;
    const startMs = world.nowMs;
    const stuck = () =>
      this.#current.values().find(({ program, last }) =>
        (last?.startMs ?? 0) < startMs &&
        [...members].some(({ url }) => program.endpoints.includes(url))
      );
    if (await world.until(() => stuck() === undefined, STORE_SWITCH_MS_MAX)) {
      world.hit("a client follows a new store");
    } else world.fail("oneStore", `${stuck()!.name} does not follow the only store that is left`);
  }

  async #live(transport: "HTTP" | "WebSocket"): Promise<void> {
    const site = this.#site;
    const prng = site.world.prngFor(`residents over ${transport}`);
    let user = this.#connect(transport);
    while (!this.#isOver) {
      const { process, endpoints } = user.program;
      const isOutdated = [...site.machines].some(({ url }) => !endpoints.includes(url));
      // A client that began with the store of a stray needs a restart once the stray is gone.
      const isMisled = !user.hasBegunAtRealStore && site.strays.length === 0 &&
        site.straysMetBy(process).length > 0;
      if (isMisled || (!this.isBusy && prng.chance(isOutdated ? 0.5 : 0.05))) {
        process.kill({ isPowerCut: false });
        user = this.#connect(transport);
      }
      await this.#write(user);
      await site.world.sleep(prng.waitMs(this.isBusy || site.strays.length > 0 ? 400 : 2_000));
    }
  }

  #connect(transport: "HTTP" | "WebSocket"): LongLivedClient {
    const { world, network, machines, store, application: { token } } = this.#site;
    const name = `resident ${++this.#count} (${transport})`;
    const prng = world.prngFor(name);
    const endpoints = prng.shuffled(machines).map(({ url }) => url);
    const process = new Process(world, "10.1.1.1");
    const program = { network, process, prng, endpoints, token, timeoutMs: 3_000 };
    const listed = new Set(store.configurations.committed.members.map(({ url }) => url));
    // A client that started while its store was stopping may never have received the member list.
    const isKnown = (url: string) => listed.has(url) && user.last !== null;
    const seesUnknownStore = () =>
      this.#site.store !== store &&
      [...machines].some(({ url, run }) => run?.node && endpoints.includes(url) && !isKnown(url));
    const client = connect(connectOptionsOf(program, transport));
    const user: LongLivedClient = {
      name,
      program,
      client,
      startsMs: [],
      last: null,
      seesUnknownStore,
    };
    this.#current.set(transport, user);
    return user;
  }

  async #write(user: LongLivedClient): Promise<void> {
    const site = this.#site;
    const key = `resident/${++this.#count}`;
    const write = { key, startMs: site.world.nowMs };
    user.startsMs.push(write.startMs);
    // The client acts on responses that it has received, even if their node has stopped since. So
    // this is evaluated before the write as well as after it.
    const sawUnknownStore = user.seesUnknownStore();
    const result = await resultOrFailure(user.client.put(key, 1));
    const strays = site.straysMetBy(user.program.process);
    if (result instanceof Failure) {
      const askedMs = user.startsMs.findLast((ms) =>
        ms <= write.startMs - STRAY_GONE_DETECTION_MS
      ) ?? 0;
      const seesStray = strays.some(({ seenMs }) => !user.hasBegunAtRealStore || seenMs > askedMs);
      const hasTwoStores = seesStray || sawUnknownStore || user.seesUnknownStore();
      if (result.code === "different_clusters" && hasTwoStores) return;
      return failUnlessExpected(site, result, { who: user.name, rule: "oneStore" });
    }
    site.world.note(`${user.name} put ${key}: ${result.revision}`);
    user.hasBegunAtRealStore ||= strays.length === 0;
    if (site.strays.length > 0) await this.#checkSameStore(user, write);
    user.last = write;
  }

  /**
   * Checks that a leader which has a client's previous write also has its next one. Only leaders
   * that have had a quorum without faults since before the previous write are asked.
   */
  async #checkSameStore(
    { name, program, last }: LongLivedClient,
    next: AcknowledgedWrite,
  ): Promise<void> {
    const { world, machines } = this.#site;
    if (last === null) return;
    const isSteady = ({ run }: Machine) =>
      run !== null && (this.#steadyMs.get(run) ?? Infinity) < last.startMs;
    for (const leader of machines) {
      if (!isSteady(leader) || !program.endpoints.includes(leader.url)) continue;
      const curl = this.#operator.curl(leader);
      const found = await resultOrFailure(Promise.all([curl.get(last.key), curl.get(next.key)]));
      if (found instanceof Failure || found[0] === null || !isSteady(leader)) continue;
      if (found[1] !== null) world.hit("a client keeps to its store beside another");
      else {world.fail(
          "oneStore",
          `${name} wrote ${last.key} to ${leader.name}, and ${next.key} elsewhere`,
        );}
    }
  }

  readonly #observe = (): void => {
    const { world, machines } = this.#site;
    const isCalm = this.#isCalm();
    for (const machine of machines) {
      const { run } = machine;
      if (run === null) continue;
      if (!isCalm || !isLeaderLinkedToQuorum(machine)) this.#steadyMs.delete(run);
      else if (!this.#steadyMs.has(run)) this.#steadyMs.set(run, world.nowMs);
    }
    if (!this.#isOver) world.queue.after(LEADER_POLL_INTERVAL_MS, this.#observe);
  };

  /** Whether no fault delays responses. */
  #isCalm(): boolean {
    const { network, machines } = this.#site;
    return network.cuts.size === 0 && network.extraMsMax === 0 && !network.mayBeStalled &&
      [...machines].every((machine) => machine.run === null || machine.isHealthy);
  }
}

function isLeaderLinkedToQuorum({ run, configuration, nodeId }: Machine): boolean {
  if (run?.status?.role !== "leader" || run.isStopping) return false;
  const { voters, votersOutgoing } = configuration!;
  const linked = voters.filter((id) => id === nodeId || run.peers.has(id));
  return votersOutgoing.length === 0 && 2 * linked.length > voters.length;
}

const LEADER_POLL_INTERVAL_MS = 20;

/** The time in which a client must reach the only store, even if some endpoints do not respond. */
const STORE_SWITCH_MS_MAX = 30_000;

/**
 * The time that a client needs to notice that a stray has stopped responding. It counts from a
 * request, because only a request makes the client check.
 */
const STRAY_GONE_DETECTION_MS = 5_000;
