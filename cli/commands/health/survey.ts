// Collects the health and status of the nodes for `raftkv health`.

import { type Client, KvError } from "@raftkv/client";
import { keepsTls } from "@raftkv/client/runtime";
import {
  advertisedUrlOrEndpointOf,
  groupNodesByRivalLeader,
  leadersWithSameIdAndTerm,
  type NodeView,
  selfReportedRevisionOf,
} from "./splits.ts";
import type { HealthAndStatus } from "./views.ts";

/** An endpoint that did not respond, and the reason. */
export interface UnresponsiveEndpoint {
  readonly endpoint: string;
  readonly error: string;
}

/** The responses of all nodes. */
export interface Survey {
  /** The results of the given endpoints, in their order. */
  readonly given: readonly (NodeView | UnresponsiveEndpoint)[];
  /**
   * The responses of further members, which an endpoint reported as unreachable and which were then
   * asked directly.
   */
  readonly found: readonly NodeView[];
}

/**
 * Runs `request` once for each endpoint, with a client for that endpoint only. A `KvError` counts
 * as no response.
 */
export type RequestEachEndpoint = (
  endpoints: readonly string[],
  request: (client: Client) => Promise<HealthAndStatus>,
) => Promise<readonly (NodeView | UnresponsiveEndpoint)[]>;

/**
 * The timeout of the first request to a member that is not among the endpoints, and is probably
 * down.
 */
const UNREACHABLE_PROBE_MS_MAX = 500;

/**
 * Asks each endpoint for its health and status. It also probes members that are reported as
 * unreachable, and checks with linearizable reads if the nodes name several leaders.
 */
export async function survey(
  endpoints: readonly string[],
  requestEach: RequestEachEndpoint,
  trust: { readonly hasCa?: boolean } = {},
): Promise<Survey> {
  const given = await requestEach(endpoints, fetchHealthAndStatus);
  const probe = (client: Client) =>
    fetchHealthAndStatus(client, { timeoutMs: UNREACHABLE_PROBE_MS_MAX });
  const others = unreachableUrlsNotYetAsked(given).filter((url) => keepsTls(endpoints, url, trust));
  const found = respondingNodeViews(await requestEach(others, probe));
  const views = [...respondingNodeViews(given), ...found];
  const opposed = groupNodesByRivalLeader(views).flat(2);
  const rivals = views.filter((view) =>
    opposed.includes(view) || leadersWithSameIdAndTerm(view, views).length > 1
  );
  // These reads begin after all leaders were seen, so one that an election has deposed fails its read.
  const later = respondingNodeViews(
    await requestEach(rivals.map(({ endpoint }) => endpoint), fetchViewAfterQuorumRead),
  );
  const withQuorum = (view: NodeView): NodeView => {
    const { status } = later.find(({ endpoint }) => endpoint === view.endpoint) ?? {};
    const isConfirmed = status !== undefined && status.term === view.status?.term;
    if (!isConfirmed) return view;
    const revision = selfReportedRevisionOf({ ...view, status });
    const lacksWrites = leadersWithSameIdAndTerm(view, views).some((each) =>
      selfReportedRevisionOf(each) > revision
    );
    return { ...view, isLeaderConfirmed: true, lacksWrites };
  };
  return {
    given: given.map((each) => "error" in each ? each : withQuorum(each)),
    found: found.map(withQuorum),
  };
}

/** Returns the views of the nodes that have responded. */
export function respondingNodeViews(results: Survey["given"]): readonly NodeView[] {
  return results.flatMap((result) => "error" in result ? [] : [result]);
}

/**
 * Drops the endpoints that did not respond, provided that every member has responded at some other
 * endpoint.
 */
export function withoutSilentNonMembers(responses: Survey): Survey {
  const views = respondingNodeViews(responses.given);
  const responded = new Set(views.map(({ health }) => health.nodeId));
  const isComplete = views.length > 0 &&
    views.every(({ status }) => status?.nodes.every(({ id }) => responded.has(id)));
  return isComplete ? { ...responses, given: views } : responses;
}

function unreachableUrlsNotYetAsked(given: Survey["given"]): readonly string[] {
  const views = respondingNodeViews(given);
  const asked = new Set([
    ...given.map(({ endpoint }) => endpoint),
    ...views.map(advertisedUrlOrEndpointOf),
  ]);
  const missed = views.flatMap(({ status }) => status?.nodes ?? [])
    .filter(({ reachable, url }) => !reachable && /^https?:/.test(url));
  return [...new Set(missed.map(({ url }) => url)).difference(asked)];
}

async function fetchHealthAndStatus(
  client: Client,
  first: { readonly timeoutMs?: number } = {},
): Promise<HealthAndStatus> {
  const health = await client.health(first);
  // A node that waits to join has no status yet.
  if (health.reason === "joining") return { health };
  try {
    const status = await client.status();
    const silent = status.nodes.filter(({ reachable }) => !reachable);
    // A leader that has lost its majority takes an election timeout to notice.
    const mayLackQuorum = status.leaderId !== null && 2 * silent.length >= status.nodes.length;
    return mayLackQuorum && !await tryQuorumRead(client)
      ? { health, status: await client.status(), lacksQuorum: true }
      : { health, status };
  } catch (error) {
    if (!(error instanceof KvError)) throw error;
    return { health, unchecked: error.message };
  }
}

/** Returns a view with the status after a linearizable read, or without one if the read fails. */
async function fetchViewAfterQuorumRead(client: Client): Promise<HealthAndStatus> {
  const health = await client.health();
  return await tryQuorumRead(client) ? { health, status: await client.status() } : { health };
}

/** Whether a linearizable read succeeds. Every token may read the members. */
async function tryQuorumRead(client: Client): Promise<boolean> {
  try {
    await client.members();
    return true;
  } catch (error) {
    if (error instanceof KvError) return false;
    throw error;
  }
}
