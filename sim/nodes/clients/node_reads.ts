// I23: A linearizable read shows every acknowledged write, at each node and on each transport.
//
// The workloads seldom test this, because the client libraries send their reads to the leader,
// whose own state is nearly always current. The rounds of this file write a key, and then read it
// at every node, with programs that cannot leave their node. `load.ts` starts the rounds during a
// fault phase, so some of those nodes are cut off, have just restarted or wrongly believe that they
// lead.
//
// A violation:
// 1. A follower is cut off from the other members, but not from its clients.
// 2. The leader acknowledges a write.
// 3. The follower serves a read on a WebSocket from its own state.
//
// Exceptions:
// - A read may fail in the ways that `virtual_user.ts` accepts.

import type { OptionalRunFeature } from "../plan.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import { digestOf, type WriteLedger } from "../workloads/checkers/ledger.ts";
import type { Prng } from "../world/prng.ts";
import type { VirtualUser, VirtualUserOptions } from "./virtual_user.ts";

/** The optional feature of a run in which a key is written and then read at every node. */
export const READ_EVERY_NODE_FEATURE: OptionalRunFeature = {
  name: "node-reads",
  what: "after a write, clients read it at every node, on every transport",
  share: 0.6,
};

/** A client protocol, and the transport that carries it. */
type ProtocolAndTransport = Required<Pick<VirtualUserOptions, "protocol" | "transport">>;

/**
 * The combinations of protocol and transport by which a read can reach a node. The client of etcd's
 * API always uses gRPC.
 */
export const READ_PROTOCOLS_AND_TRANSPORTS: readonly ProtocolAndTransport[] = [
  { protocol: "native", transport: "HTTP" },
  { protocol: "native", transport: "WebSocket" },
  { protocol: "native", transport: "direct" },
  { protocol: "denoKv", transport: "HTTP" },
  { protocol: "denoKv", transport: "WebSocket" },
  { protocol: "denoKv", transport: "direct" },
  { protocol: "etcd", transport: "HTTP" },
];

/** The parts of a `VirtualLoad` that `EveryNodeReadChecker` uses. */
interface EveryNodeReadContext {
  readonly ledger: WriteLedger;
  readonly prng: Prng;
  /** Starts a client program. */
  addUser(options: Partial<VirtualUserOptions>): VirtualUser;
  /**
   * Runs requests of a program, and fails the run if they end with an unacceptable error. Resolves
   * to whether they succeeded.
   */
  runStep(user: VirtualUser, requests: () => Promise<unknown>): Promise<boolean>;
}

/** The mean time between two rounds, each of which writes a key and reads it at every node. */
const ROUND_INTERVAL_MS_MEAN = 1_200;

const KEY = "data/node-reads";

/**
 * Repeatedly writes a key and then reads it at every node, to check that each node shows the write.
 */
export class EveryNodeReadChecker {
  readonly #site: VirtualCluster;
  readonly #context: EveryNodeReadContext;
  /** The programs, by their options. They keep their connections from round to round. */
  readonly #users = new Map<string, VirtualUser>();
  #values = 0;

  constructor(site: VirtualCluster, context: EveryNodeReadContext) {
    this.#site = site;
    this.#context = context;
  }

  /**
   * Starts a round of a write and reads, about once in `ROUND_INTERVAL_MS_MEAN`. `VirtualLoad`
   * calls it at each step.
   */
  async act(): Promise<void> {
    if (!this.#context.prng.chance(this.#site.plan.requestMs / ROUND_INTERVAL_MS_MEAN)) return;
    await Promise.all([this.#runRound("native"), this.#runRound("denoKv")]);
  }

  /**
   * Writes a key with a client of `protocol`, and reads it at every node. Deno KV has keys of its
   * own, so each of the two writers has its own readers.
   */
  async #runRound(protocol: "native" | "denoKv"): Promise<void> {
    const { ledger, prng, runStep } = this.#context;
    const endpoints = [...this.#site.machines].map(({ url }) => url);
    const writer = this.#userOf({ protocol, endpoints, discover: true });
    const key = writer.client.storeKeyOf?.(KEY) ?? KEY;
    const value = ++this.#values;
    const write = () => ledger.write([{ key, value }], () => writer.client.put(KEY, value));
    if (!await runStep(writer, write)) return;
    const paths = READ_PROTOCOLS_AND_TRANSPORTS.filter((path) =>
      (path.protocol === "denoKv") === (protocol === "denoKv")
    );
    await Promise.all([...this.#site.machines].map((machine) => {
      const reader = this.#userOf({
        ...prng.pick(paths),
        endpoints: [machine.url],
        discover: false,
      });
      return runStep(reader, async () => {
        await ledger.read([key], async () => {
          const found = await reader.client.get(KEY);
          return new Map(found && [[key, { ...found, digest: digestOf(found.value) }]]);
        });
        if (machine.run?.status?.role === "follower") {
          this.#site.world.hit("a follower serves a read of the latest write");
        }
      });
    }));
  }

  #userOf(options: Partial<VirtualUserOptions>): VirtualUser {
    const name = JSON.stringify(options);
    const known = this.#users.get(name);
    if (known?.program.process.isAlive) return known;
    const user = this.#context.addUser(options);
    this.#users.set(name, user);
    return user;
  }
}
