// The checks of a request that need to know its node, and so exist only in the simulator: a change of
// leader fails no request (I58), and a node does not go back in time (I57).

import { STATE_VERSIONS } from "@raftkv/core/kv";
import type { Machine } from "../site/machine.ts";
import type { NodeRun } from "../site/node_run.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import { check, isFailure } from "../workloads/checkers/failures.ts";
import type { Count, Program, StoreClient } from "./store_client.ts";

/** The node that a request goes to, as it was when the request began. */
export interface Destination {
  readonly machine: Machine;
  readonly run: NodeRun;
}

/** The program of a client. */
export interface Caller {
  readonly site: VirtualCluster;
  readonly name: string;
  readonly program: Program;
  /** Whether all its requests go to its first endpoint. */
  readonly isPinned: boolean;
}

/** Returns the node at the first endpoint of a program, if it serves now. */
export function destinationOf(site: VirtualCluster, program: Program): Destination | null {
  const machine = machineOf(site, program);
  return machine?.run?.node ? { machine, run: machine.run } : null;
}

/** Whether a node has been up since a request began, and is a member that nobody stops. */
export function hasStayedUp({ store }: VirtualCluster, { machine, run }: Destination): boolean {
  return machine.run === run && !run.isStopping && !store.dismissed.has(machine.nodeId) &&
    machine.expectedErrors.length === 0 && !machine.isStray;
}

/** Returns a client that checks its node, and adds its responses to the trace. */
export function withNodeChecks(client: StoreClient, caller: Caller): StoreClient {
  const { site, name, program } = caller;
  const { isPlain, storeKeyOf } = client;
  const traced = async <T>(what: string, response: Promise<T>) => {
    site.world.note(`${name} ${what}: ${JSON.stringify(await response)}`);
    return response;
  };
  const request = () => ({ ...caller, destination: isPlain ? destinationOf(site, program) : null });
  const read = <T>(response: Promise<T>) => withLeader(response, { ...request(), isWrite: false });
  return {
    isPlain,
    storeKeyOf,
    withLock: client.withLock?.bind(client),
    put: (key, value) =>
      traced(`put ${key}`, withLeader(client.put(key, value), { ...request(), isWrite: true })),
    get: (key) => traced(`get ${key}`, read(client.get(key))),
    count: client.count && ((prefix, consistency) => {
      const response = client.count!(prefix, consistency);
      const checked = consistency === "stale" ? fromOwnState(response, request()) : read(response);
      return traced(`${consistency} count`, checked);
    }),
    watch: client.watch && async function* (prefix, signal) {
      const checkRevision = pastCheckOf(caller);
      for await (const message of client.watch!(prefix, signal)) {
        // The real client may name the revision of a write of its own instead of "now".
        if (message.kind === "start" && isPlain) checkRevision(message.revision);
        yield message;
      }
    },
  };
}

interface Request extends Caller {
  /** Null if the client retries, and so does not show what its node has responded. */
  readonly destination: Destination | null;
}

/** Checks that a write or a linearizable read does not fail for a change of leader. */
async function withLeader<T>(
  response: Promise<T>,
  { site, program: { timeoutMs }, destination, isWrite }: Request & { readonly isWrite: boolean },
): Promise<T> {
  const version = destination?.run.node?.service.clusterVersion ?? 0;
  if (destination === null || version < STATE_VERSIONS.proposalIds) return await response;
  const { world } = site;
  const { run } = destination;
  const { installs, status: before } = run;
  const startMs = world.nowMs;
  const endMs = startMs + timeoutMs - EARLY_MS;
  const code = await response.then(() => null, (error) => isFailure(error) ? error.code : "");
  if (!hasStayedUp(site, destination) || run.installs > installs) return response;
  if (code === null && isWrite) {
    run.plainWrites.push({ startMs, endMs: world.nowMs });
    if (before?.leaderId && run.status!.term > before.term) {
      world.hit("a plain write outlives a change of leader");
    }
  } else if (code !== null && LEADERLESS.has(code)) {
    const leftMs = Math.round(startMs + timeoutMs - world.nowMs);
    check.leaderChange(world.nowMs >= endMs, `${code} with ${leftMs} ms left`);
    // The node has had the request since then at the latest, and proposes writes in their order.
    const arrivedMs = world.nowMs - timeoutMs + EARLY_MS;
    const later = run.plainWrites.find((each) => each.startMs > arrivedMs && each.endMs < endMs);
    const evidence = `${code}, although a later write succeeded at ${later?.endMs} ms`;
    check.leaderChange(!isWrite || later === undefined, evidence);
  }
  return response;
}

/** Checks that a node serves a stale read from the state that it had before its start, or a later one. */
async function fromOwnState(response: Promise<Count>, request: Request): Promise<Count> {
  const { site, destination } = request;
  const checkRevision = pastCheckOf(request);
  const isOwed = destination?.machine.past.isKept === true && destination.machine.isHealthy;
  const code = await response.then(() => null, (error) => isFailure(error) ? error.code : "");
  if (destination !== null && hasStayedUp(site, destination)) {
    const { machine, run } = destination;
    const isRefused = isOwed && machine.isHealthy && code === "no_leader";
    check.time(!isRefused, `${machine.name} refuses the state that it had`);
    if (code === null) run.hasServedState = true;
    if (code === null && isOwed && run.status?.leaderId === null) {
      site.world.hit("a restarted node serves a stale read without a leader");
    }
  }
  checkRevision((await response).revision);
  return response;
}

/** Returns a check that a revision is not older than what the caller's node had before its start. */
function pastCheckOf({ site, program, isPinned }: Caller): (revision: number) => void {
  const past = machineOf(site, program)?.past;
  const least = past?.revision ?? 0;
  return (revision) => {
    // Another directory may have come to the address meanwhile.
    if (!isPinned || machineOf(site, program)?.past !== past) return;
    check.time(revision >= least, `Its node shows revision ${revision}, and owes ${least}`);
  };
}

function machineOf({ machines }: VirtualCluster, { endpoints }: Program): Machine | undefined {
  return [...machines].find(({ url }) => url === endpoints[0]);
}

const LEADERLESS: ReadonlySet<string> = new Set([
  "no_leader",
  "leadership_lost",
  "overloaded",
  "timeout",
]);

/** A node may respond so much before the client's deadline, so that its response arrives in time. */
const EARLY_MS = 250;
