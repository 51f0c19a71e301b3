// Checks of requests that need to know the state of the node behind them, which only the simulator
// does. `virtual_user.ts` wraps each client in them. Most apply only to plain clients, which use
// one node and never retry.
//
// I57: A node does not go back in time. A stale read or a new watch shows at least the revision
// that the node had before its start. After a clean stop, the node serves stale reads without a
// leader.
//
// I58: A write or linearizable read that has time left does not fail because the leader changes. A
// write does not time out while a later write at the same node succeeds.
//
// A violation:
// 1. A client sends a write to a follower, with a timeout of five seconds.
// 2. The leader crashes.
// 3. The follower responds with `no_leader` at once, which breaks I58.
//
// Exceptions:
// - A client that retries hides the responses of its node. Only the revisions of its stale reads
//   are checked, and only if it cannot change its node.
// - A request may fail if its node stops or restarts, is a stray (a node of another store), or is
//   expected to exit. It may also fail once the operator has decided to remove or replace that
//   member.
// - I58 is not checked at a node that installs a snapshot meanwhile. The node may then not find
//   the write's outcome in its log.
// - A node may refuse a stale read after a crash or an I/O error, after a stop with a full disk, on
//   a directory that was ever corrupted, or while its machine has a fault. It may lack its last
//   state.
// - A node refuses it while its log ends with changes of tokens that it does not know to be committed.
//   It cannot tell a clean stop from a crash, before which it may have applied them.
// - A crash may lose the revisions of the last 1.5 seconds (`../site/past_state.ts`).

import type { Machine } from "../site/machine.ts";
import type { NodeRun } from "../site/node_run.ts";
import type { VirtualCluster } from "../site/virtual_cluster.ts";
import { check, isRequestFailure } from "../workloads/checkers/failures.ts";
import type { ClientProgram, KeyCountAtRevision, StoreClient } from "./store_client.ts";

/** The node that a request goes to, as it was when the request began. */
export interface DestinationNode {
  readonly machine: Machine;
  readonly run: NodeRun;
}

/** The client program that makes a request, and its cluster. */
interface Caller {
  readonly site: VirtualCluster;
  readonly name: string;
  readonly program: ClientProgram;
  /** Whether all requests of the program go to its first endpoint. */
  readonly isPinned: boolean;
}

/** Returns the node at the first endpoint of a program, or null if it is down or still starting. */
export function runningNodeAtFirstEndpoint(
  site: VirtualCluster,
  program: ClientProgram,
): DestinationNode | null {
  const machine = machineAtFirstEndpoint(site, program);
  return machine?.run?.node ? { machine, run: machine.run } : null;
}

/**
 * Whether the process that got a request is still running, as a member that is not expected to
 * stop.
 */
export function hasStayedUpAsMember(
  { store }: VirtualCluster,
  { machine, run }: DestinationNode,
): boolean {
  return machine.run === run && !run.isStopping && !store.dismissed.has(machine.nodeId) &&
    machine.expectedErrors.length === 0 && !machine.isStray;
}

/**
 * Wraps a client so that its responses are checked against the state of its node (I57, I58), and
 * are added to the trace.
 */
export function withResponseChecksAndTracing(client: StoreClient, caller: Caller): StoreClient {
  const { site, name, program } = caller;
  const { isPlain, storeKeyOf } = client;
  const traced = async <T>(what: string, response: Promise<T>) => {
    site.world.note(`${name} ${what}: ${JSON.stringify(await response)}`);
    return response;
  };
  const request = () => ({
    ...caller,
    destination: isPlain ? runningNodeAtFirstEndpoint(site, program) : null,
  });
  const read = <T>(response: Promise<T>) =>
    checkSurvivesLeaderChange(response, { ...request(), isWrite: false });
  return {
    isPlain,
    storeKeyOf,
    withLock: client.withLock?.bind(client),
    put: (key, value) =>
      traced(
        `put ${key}`,
        checkSurvivesLeaderChange(client.put(key, value), { ...request(), isWrite: true }),
      ),
    get: (key) => traced(`get ${key}`, read(client.get(key))),
    count: client.count && ((prefix, consistency) => {
      const response = client.count!(prefix, consistency);
      const checked = consistency === "stale"
        ? checkStaleReadAfterRestart(response, request())
        : read(response);
      return traced(`${consistency} count`, checked);
    }),
    watch: client.watch && async function* (prefix, signal) {
      const checkRevision = createNoRevisionRollbackCheck(caller);
      for await (const message of client.watch!(prefix, signal)) {
        // The real client may start a watch at the revision of its own last write, and not at the
        // node's current one. Only plain clients are therefore checked.
        if (message.kind === "start" && isPlain) checkRevision(message.revision);
        yield message;
      }
    },
  };
}

interface CallerAndDestination extends Caller {
  /**
   * The node of the request. It is null if the node is down or still starting, or if the client
   * retries, which hides the node's responses.
   */
  readonly destination: DestinationNode | null;
}

/** Checks that a write or a linearizable read does not fail because the leader changes (I58). */
async function checkSurvivesLeaderChange<T>(
  response: Promise<T>,
  { site, program: { timeoutMs }, destination, isWrite }: CallerAndDestination & {
    readonly isWrite: boolean;
  },
): Promise<T> {
  if (destination === null) return await response;
  const { world } = site;
  const { run } = destination;
  const { installs, status: before } = run;
  const startMs = world.nowMs;
  const endMs = startMs + timeoutMs - EARLY_TIMEOUT_MARGIN_MS;
  const code = await response.then(
    () => null,
    (error) => isRequestFailure(error) ? error.code : "",
  );
  if (!hasStayedUpAsMember(site, destination) || run.installs > installs) return response;
  if (code === null && isWrite) {
    run.plainWrites.push({ startMs, endMs: world.nowMs });
    if (before?.leaderId && run.status!.term > before.term) {
      world.hit("a plain write outlives a change of leader");
    }
  } else if (code !== null && LEADER_CHANGE_ERROR_CODES.has(code)) {
    const leftMs = Math.round(startMs + timeoutMs - world.nowMs);
    check.leaderChange(world.nowMs >= endMs, `${code} with ${leftMs} ms left`);
    // The request had reached the node by `arrivedMs`. A node proposes writes in the order of their
    // arrival, so a write that began later must not succeed while this one times out.
    const arrivedMs = world.nowMs - timeoutMs + EARLY_TIMEOUT_MARGIN_MS;
    const later = run.plainWrites.find((each) => each.startMs > arrivedMs && each.endMs < endMs);
    const evidence = `${code}, although a later write succeeded at ${later?.endMs} ms`;
    check.leaderChange(!isWrite || later === undefined, evidence);
  }
  return response;
}

/** Checks that a stale read shows at least the state that the node had before its start (I57). */
async function checkStaleReadAfterRestart(
  response: Promise<KeyCountAtRevision>,
  request: CallerAndDestination,
): Promise<KeyCountAtRevision> {
  const { site, destination } = request;
  const checkRevision = createNoRevisionRollbackCheck(request);
  const isOwed = destination?.machine.past.mustServeStaleReads === true &&
    destination.machine.isHealthy && !mayHaveRevokedTokens(destination.run);
  const code = await response.then(
    () => null,
    (error) => isRequestFailure(error) ? error.code : "",
  );
  if (destination !== null && hasStayedUpAsMember(site, destination)) {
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

function mayHaveRevokedTokens({ node }: NodeRun): boolean {
  const { lastIndex, commitIndex } = node!.service.status();
  return lastIndex > commitIndex && node!.service.guard.hasPendingAuthChanges;
}

/** Returns a function that fails if a revision is older than the caller's node may show (I57). */
function createNoRevisionRollbackCheck(
  { site, program, isPinned }: Caller,
): (revision: number) => void {
  const past = machineAtFirstEndpoint(site, program)?.past;
  const least = past?.revision ?? 0;
  return (revision) => {
    // The address may have been given to a node with another data directory meanwhile.
    if (!isPinned || machineAtFirstEndpoint(site, program)?.past !== past) return;
    check.time(revision >= least, `Its node shows revision ${revision}, and owes ${least}`);
  };
}

function machineAtFirstEndpoint(
  { machines }: VirtualCluster,
  { endpoints }: ClientProgram,
): Machine | undefined {
  return [...machines].find(({ url }) => url === endpoints[0]);
}

const LEADER_CHANGE_ERROR_CODES: ReadonlySet<string> = new Set([
  "no_leader",
  "leadership_lost",
  "overloaded",
  "timeout",
]);

/**
 * A node may report a timeout this long before the deadline, so that its response arrives in time.
 */
const EARLY_TIMEOUT_MARGIN_MS = 250;
