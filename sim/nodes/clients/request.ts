// One request of a client, with the checks that hold for every request.

import { KvError } from "@raftkv/client";
import { STATE_VERSIONS } from "@raftkv/core/kv";
import type { Machine } from "../site/machine.ts";
import type { NodeRun } from "../site/node_run.ts";
import type { Site } from "../site/site.ts";
import { Failure, type Program, type StoreClient } from "./store_client.ts";

/** A client in its program. */
export interface User {
  /** Its name in the trace. */
  readonly name: string;
  readonly client: StoreClient;
  readonly program: Program;
  /** Whether it has got an answer before it met any stray node, and so began with the right store. */
  hasBegunRight?: boolean;
  /** Whether a later store runs at an endpoint that was no member when it began. */
  readonly seesUnknownStore?: () => boolean;
}

/** The node that a request goes to, as it was when the request began. */
export interface Destination {
  readonly machine: Machine;
  readonly run: NodeRun;
}

/** The failures that faults and procedures explain for any state machine. */
export const UNAVAILABLE: ReadonlySet<string> = new Set([
  "no_response",
  "no_leader",
  "timeout",
  "leadership_lost",
  "stopping",
  "overloaded",
]);

/** The failures that they explain in any run of the store. */
const EXPECTED: ReadonlySet<string> = new Set([
  ...UNAVAILABLE,
  "members_outdated",
  "session_expired",
  "lease_not_found",
  "compacted",
]);

/** Returns the machine that gets all requests of a user; undefined if it has several, or a former one. */
export function machineOf(
  { machines }: Site,
  { program: { endpoints } }: User,
): Machine | undefined {
  return endpoints.length === 1 ? [...machines].find(({ url }) => url === endpoints[0]) : undefined;
}

/** Returns the node of a plain client, if it serves now. */
export function destinationOf(site: Site, user: User): Destination | null {
  const machine = user.client.isPlain ? machineOf(site, user) : undefined;
  return machine?.run?.node ? { machine, run: machine.run } : null;
}

/** Whether a node has been up since a request began, and is a member that nobody stops. */
export function hasStayedUp({ store }: Site, { machine, run }: Destination): boolean {
  return machine.run === run && !run.isStopping && !store.dismissed.has(machine.nodeId) &&
    machine.expectedErrors.length === 0 && !machine.isStray;
}

/** Whether a node with the state of another store may have answered a user. */
export function hasMetOtherStore(site: Site, { program }: User): boolean {
  return site.straysMetBy(program.process).some(({ status }) => status!.lastIndex > 0);
}

/** The failure in place of an answer that may be that of another store. */
const OF_OTHER_STORE = new Failure({
  code: "other_store",
  outcome: "unknown",
  message: "The client has met another store",
});

/** The time for which a client may refuse requests after the end of a stray node that it has met. */
const STRAY_MEMORY_MS = 5_000;

/**
 * Sends a request, and returns the present store's result or a failure. Other exceptions end the run.
 */
export async function attempt<T>(
  site: Site,
  { user, what }: { readonly user: User; readonly what: string },
  send: () => Promise<T>,
): Promise<T | Failure> {
  const result = await attemptAnywhere(site, { user, what }, send);
  return result instanceof Failure || !hasMetOtherStore(site, user) ? result : OF_OTHER_STORE;
}

/** Sends a request, and returns the result of whichever store has answered, or its failure. */
export async function attemptAnywhere<T>(
  site: Site,
  { user, what }: { readonly user: User; readonly what: string },
  send: () => Promise<T>,
): Promise<T | Failure> {
  const { world } = site;
  const startMs = world.nowMs;
  try {
    const result = await send();
    user.hasBegunRight ||= site.straysMetBy(user.program.process).length === 0;
    world.note(`${user.name} ${what}: ${JSON.stringify(result)}`);
    return result;
  } catch (error) {
    if (!(error instanceof Failure || error instanceof KvError)) throw error;
    const { code, outcome, message } = error;
    world.note(`${user.name} ${what}: ${code}, ${outcome}`);
    const seesStray = site.straysMetBy(user.program.process)
      .some(({ seenMs }) => !user.hasBegunRight || seenMs > startMs - STRAY_MEMORY_MS);
    const isExpected = EXPECTED.has(code) ||
      (code === "different_clusters" && (seesStray || user.seesUnknownStore?.() === true)) ||
      (code === "idempotency_key_reused" && site.hasLookalikeLogs) ||
      (["storage_full", "quota_exceeded"].includes(code) &&
        site.plan.faults.includes("full-disk")) ||
      (code === "quota_exceeded" && site.plan.faults.includes("quota"));
    if (!isExpected) world.fail("exception", `${user.name} ${what}: ${code}: ${message}`);
    return new Failure(error);
  }
}

/** Sends a write or a linearizable read. A plain one must not fail for a change of leader. */
export async function attemptWithLeader<T>(
  site: Site,
  request: { readonly user: User; readonly what: string; readonly isWrite?: boolean },
  send: () => Promise<T>,
): Promise<T | Failure> {
  const { user, what, isWrite = false } = request;
  const { world } = site;
  const destination = destinationOf(site, user);
  if (destination === null) return await attempt(site, request, send);
  const { run } = destination;
  const { installs, status: before } = run;
  const hasIds = run.node!.service.clusterVersion >= STATE_VERSIONS.proposalIds;
  const { timeoutMs } = user.program;
  const startMs = world.nowMs;
  const endMs = startMs + timeoutMs - EARLY_MS;
  const result = await attempt(site, request, send);
  if (!hasIds || !hasStayedUp(site, destination) || run.installs > installs) return result;
  if (!(result instanceof Failure)) {
    if (isWrite) run.plainWrites.push({ startMs, endMs: world.nowMs });
    if (isWrite && before?.leaderId && run.status!.term > before.term) {
      world.hit("a plain write outlives a change of leader");
    }
  } else if (LEADERLESS.has(result.code) && world.nowMs < endMs) {
    const leftMs = Math.round(endMs + EARLY_MS - world.nowMs);
    world.fail("leaderChange", `${user.name} ${what}: ${result.code} with ${leftMs} ms left`);
  } else if (LEADERLESS.has(result.code) && isWrite) {
    // The node has had the request since then at the latest, and proposes writes in their order.
    const arrivedMs = world.nowMs - timeoutMs + EARLY_MS;
    const later = run.plainWrites.find((each) => each.startMs > arrivedMs && each.endMs < endMs);
    if (later !== undefined) {
      const evidence = `${result.code}, although a later write succeeded at ${later.endMs} ms`;
      world.fail("leaderChange", `${user.name} ${what}: ${evidence}`);
    }
  }
  return result;
}

const LEADERLESS: ReadonlySet<string> = new Set([
  "no_leader",
  "leadership_lost",
  "overloaded",
  "timeout",
]);

/** A node may answer so much before the client's deadline, so that its answer arrives in time. */
const EARLY_MS = 250;
