// A simulated client program, on which `load.ts` runs the steps of the workloads. This file also
// has `failUnlessExpected`, which decides whether an error of a simulated client is acceptable.
//
// I61: A request fails only in a way that a correct program must expect.
//
// A violation:
// 1. A client sends a valid write.
// 2. The node throws an exception while it handles the request.
// 3. The client gets the code `internal`.
//
// Exceptions:
// - The codes in `../workloads/checkers/failures.ts` are always accepted. Faults, contention or
//   compaction can explain them, and the check does not ask which did.
// - A refusal for lack of space is accepted once the procedure `quota` or the fault `full-disk` has
//   begun.

import { AssertionError } from "@std/assert";
import type { InvariantKey } from "../rules.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import { BrokenRule, isExpectedFailure, isRequestFailure } from "../workloads/checkers/failures.ts";
import { RandomDataSource } from "../workloads/draw.ts";
import { CLIENT_FACTORY_BY_PROTOCOL, User } from "../workloads/user.ts";
import { HttpClient } from "../world/fetch.ts";
import { Process } from "../world/process.ts";
import { stackOf } from "../world/world.ts";
import { directChannelOf, EMBEDDED_CLIENT_FEATURE } from "./embedded.ts";
import { EtcdClient } from "./etcd_client.ts";
import { connectOptionsOf } from "./native_client.ts";
import { withResponseChecksAndTracing } from "./node_checks.ts";
import type { ClientProgram } from "./store_client.ts";

/** The options of a simulated client program. */
export interface VirtualUserOptions
  extends Pick<ClientProgram, "endpoints" | "token" | "timeoutMs"> {
  /** A name that no other user of the run has. */
  readonly name: string;
  readonly protocol: keyof typeof CLIENT_FACTORY_BY_PROTOCOL | "etcd";
  readonly discover: boolean;
  /**
   * The transport of the program's client libraries. `direct` needs one endpoint. The default is
   * HTTP or WebSocket at random, or `direct` in a run with `embedded` if the program has one
   * endpoint and discovers no others.
   */
  readonly transport?: "HTTP" | "WebSocket" | "direct";
}

/**
 * The IP addresses of the workloads' clients and the fleet's services. The fault `late-clients`
 * strikes only these, and some other client programs have addresses of their own.
 */
export const USER_ADDRESSES: readonly string[] = ["10.1.0.1", "10.1.0.2", "10.1.0.3"];

/**
 * A client process that never receives a response from another store, since the checkers know only
 * one history. A node of another store is called a stray. `VirtualUser` refuses connections to
 * known strays, and this process dies if a node that it has reached turns out to be one. The
 * clients in `long_lived.ts` test contact with strays instead.
 */
class ProcessKilledOnStrayContact extends Process {
  readonly #site: VirtualCluster;

  constructor(site: VirtualCluster, address: string) {
    super(site.world, address);
    this.#site = site;
  }

  override deliver(run: () => void): void {
    if (this.isAlive && this.#site.straysMetBy(this).length > 0) this.kill({ isPowerCut: false });
    super.deliver(run);
  }
}

/** A client program on the virtual network. It uses small keys, values and bursts, for speed. */
export class VirtualUser extends User {
  readonly name: string;
  readonly program: ClientProgram;

  constructor(site: VirtualCluster, options: VirtualUserOptions) {
    const { world, network } = site;
    const { protocol, discover, endpoints } = options;
    const prng = world.prngFor(options.name);
    const hosts = endpoints.map((url) => network.addressOf(new URL(url)));
    const drawn = prng.pick(["HTTP", "WebSocket"] as const)!;
    const isEmbedded = site.plan.faults.includes(EMBEDDED_CLIENT_FEATURE.name) &&
      endpoints.length === 1 &&
      !discover;
    const { transport = isEmbedded ? "direct" : drawn } = options;
    const hasLibrary = protocol === "native" || protocol === "denoKv";
    const name = `${options.name} (${protocol}${hasLibrary ? `, ${transport}` : ""} at ${hosts})`;
    const process = new ProcessKilledOnStrayContact(site, prng.pick(USER_ADDRESSES)!);
    process.mayDial = (to) => {
      if (!discover && !hosts.includes(to)) world.fail("failover", `${name} discovers ${to}`);
      return ![...site.machines].some(({ address, isStray }) => isStray && address === to);
    };
    const program = { ...options, network, process, prng };
    super({
      connect: {
        ...connectOptionsOf(program, transport === "direct" ? drawn : transport),
        ...transport === "direct" ? { direct: directChannelOf(site, program) } : {},
        discover,
      },
      fetch: new HttpClient(network, process, "pooled").fetch,
      draw: new RandomDataSource(Math.floor(prng.between(0, 2 ** 32)), { isSmall: true }),
      hit: (mark) => world.hit(mark),
      protocol(user) {
        const client = protocol === "etcd"
          ? new EtcdClient(program)
          : CLIENT_FACTORY_BY_PROTOCOL[protocol](user);
        const isPinned = endpoints.length === 1 && (client.isPlain || !discover);
        return withResponseChecksAndTracing(client, { site, name, program, isPinned });
      },
    });
    this.name = name;
    this.program = program;
  }

  kill(): void {
    this.program.process.kill({ isPowerCut: false });
  }
}

/**
 * Fails the run for a client's error, unless the error is expected or a fault that has begun
 * explains it. A failed assertion is reported as a violation of `rule`.
 */
export function failUnlessExpected(
  { world, begun }: VirtualCluster,
  error: unknown,
  { who, rule }: { readonly who: string; readonly rule: InvariantKey },
): void {
  if (error instanceof BrokenRule) return world.fail(error.rule, `${who}: ${error.message}`);
  if (!isRequestFailure(error)) {
    const broken = error instanceof AssertionError ? rule : "exception";
    return world.fail(broken, `${who}: ${stackOf(error)}`);
  }
  const { code, outcome, message } = error;
  world.note(`${who}: ${code}, ${outcome}`);
  if (
    isExpectedFailure(error) || EXCUSING_FAULTS_BY_ERROR_CODE[code]?.some((name) => begun.has(name))
  ) {
    return;
  }
  const isRefusal = code === "unauthenticated" || code === "permission_denied";
  world.fail(isRefusal ? "access" : "exception", `${who}: ${code}: ${message}`);
}

/**
 * The error codes that are acceptable only after one of the listed faults or procedures has begun.
 */
const EXCUSING_FAULTS_BY_ERROR_CODE: Readonly<Record<string, readonly string[]>> = {
  // etcd's API reports a full disk with the same error as an exceeded quota.
  quota_exceeded: ["quota", "full-disk"],
  storage_full: ["full-disk"],
};
