// Detects a split brain: nodes that belong to different stores, or follow different leaders of one
// store.

import type { Finding } from "@raftkv/core/api/findings";
import { groupByStore } from "@raftkv/core/identity";
import type { HealthAndStatus } from "./views.ts";

/** The health and status that the node at `endpoint` has reported. */
export interface NodeView extends HealthAndStatus {
  readonly endpoint: string;
  /**
   * Whether the node served a linearizable read, still in the same term, after all nodes had been
   * asked once. That proves that its leader has a quorum. It is checked only if there may be rival
   * leaders.
   */
  readonly isLeaderConfirmed?: boolean;
  /**
   * Whether, after that read, the node was behind a revision that a leader with the same id and
   * term had reported earlier. That reveals a copy of a member.
   */
  readonly lacksWrites?: boolean;
}

/** One side of a split: the nodes of one store, or the nodes that follow one leader. */
type SplitBrainSide = readonly NodeView[];

/** A split brain: groups of nodes that accept writes independently of each other. */
export interface SplitBrain {
  readonly kind: "stores" | "leaders";
  readonly sides: readonly SplitBrainSide[];
  /** The endpoints that the remedy says to stop; empty if the operator must choose a side. */
  readonly toStop: readonly string[];
  readonly finding: Finding;
}

/** Returns each split brain that the nodes' responses prove. */
export function findSplitBrains(views: readonly NodeView[]): readonly SplitBrain[] {
  const stores = groupNodesByStore(views);
  const leaders = groupNodesByRivalLeader(
    views.filter(({ isLeaderConfirmed }) => isLeaderConfirmed),
  );
  return [...stores.length > 1 ? [buildStoreSplit(stores)] : [], ...leaders.map(buildLeaderSplit)];
}

/**
 * For each store whose nodes name different leaders, returns the nodes grouped by leader. This
 * alone proves no split, because it also happens during an election.
 */
export function groupNodesByRivalLeader(
  views: readonly NodeView[],
): readonly (readonly SplitBrainSide[])[] {
  // A copy of a member has its id, and may even have its term.
  const leaderOf = ({ status, lacksWrites = false }: NodeView) =>
    `${status?.leaderId} ${status?.term} ${lacksWrites}`;
  return groupNodesByStore(views.filter(hasLeaderWithQuorum))
    .map((store) => [...Map.groupBy(store, leaderOf).values()])
    .filter((sides) => sides.length > 1);
}

/**
 * Returns the nodes of the same store that claim to be leader with the id and term of `view`: that
 * node itself, under any URL, and any copy of it.
 */
export function leadersWithSameIdAndTerm(
  view: NodeView,
  views: readonly NodeView[],
): readonly NodeView[] {
  const { nodeId, term } = view.status ?? {};
  const store =
    groupNodesByStore(views.filter(hasLeaderWithQuorum)).find((side) => side.includes(view)) ??
      [];
  return store.filter(({ status }) =>
    status!.nodeId === nodeId && status!.leaderId === nodeId && status!.term === term
  );
}

/** Returns the revision that the responding node reports for itself; 0 if it reports none. */
export function selfReportedRevisionOf(view: NodeView): number {
  return ownStatusOf(view)?.revision ?? 0;
}

/** Returns the URL that a node has in its own member list, or else its endpoint. */
export function advertisedUrlOrEndpointOf(view: NodeView): string {
  return ownStatusOf(view)?.url ?? view.endpoint;
}

function ownStatusOf({ status }: NodeView) {
  return status?.nodes.find(({ id }) => id === status.nodeId);
}

function groupNodesByStore(views: readonly NodeView[]): readonly SplitBrainSide[] {
  // A node that waits to join has no store.
  const joined = views.filter(({ health }) => health.reason !== "joining");
  return groupByStore(joined, ({ health }) => health);
}

function hasLeaderWithQuorum({ status, lacksQuorum }: NodeView): boolean {
  return status !== undefined && status.leaderId !== null && lacksQuorum !== true;
}

function buildStoreSplit(sides: readonly SplitBrainSide[]): SplitBrain {
  const described = sides.map((side) => {
    const { clusterId, storeId } = side[0]!.health;
    return `${storeId ? `store ${storeId}` : `cluster ${clusterId}`} at ${describeSide(side)}`;
  });
  const toStop = nodesAtOtherStoresMemberUrls(sides).map(({ endpoint }) => endpoint);
  const remedy = toStop.length > 0
    ? `Stop the node at ${
      toStop.join(" and at ")
    }, which uses the address of a member of another store ` +
      "that is serving requests. Keep its data directory: it may hold writes that the others lack."
    : "If the endpoints are wrong, correct them. Otherwise choose one store, stop the nodes of " +
      "the others, and keep their data directories.";
  const problem = `The nodes belong to ${sides.length} stores: ${described.join("; ")}.`;
  return {
    kind: "stores",
    sides,
    toStop,
    finding: { ...CRITICAL_MEMBER_FINDING_BASE, problem, remedy },
  };
}

/**
 * Returns the nodes that occupy the addresses of another store's members. The result is empty
 * unless exactly one serving store lists the URLs of all other nodes as its own members.
 */
function nodesAtOtherStoresMemberUrls(sides: readonly SplitBrainSide[]): SplitBrainSide {
  const othersOf = (side: SplitBrainSide) => sides.filter((other) => other !== side).flat();
  const owners = sides.filter((side) => {
    const members = side.filter(hasLeaderWithQuorum).flatMap(({ status }) => status?.nodes ?? []);
    const urls = new Set(members.map(({ url }) => url));
    return othersOf(side).every((view) =>
      urls.has(view.endpoint) || urls.has(advertisedUrlOrEndpointOf(view))
    );
  });
  return owners.length === 1 ? othersOf(owners[0]!) : [];
}

function buildLeaderSplit(sides: readonly SplitBrainSide[]): SplitBrain {
  const described = sides.map((side) => {
    const { leaderId, term } = side[0]!.status!;
    return `${leaderId} in term ${term} for ${describeSide(side)}`;
  });
  const problem = `${sides.length} leaders each confirm a quorum: ${described.join("; ")}.`;
  const remedy = "Save each side with raftkv snapshot save FILE --node URL. Then stop the side " +
    "with a removed member or a copy of a data directory, and keep its files.";
  return {
    kind: "leaders",
    sides,
    toStop: [],
    finding: { ...CRITICAL_MEMBER_FINDING_BASE, problem, remedy },
  };
}

function describeSide(side: SplitBrainSide): string {
  const endpoints = side.map(({ endpoint }) => endpoint).join(", ");
  const revisions = side.flatMap((view) => ownStatusOf(view)?.revision ?? []);
  if (revisions.length === 0) return endpoints;
  const state = side.some(hasLeaderWithQuorum) ? "" : ", no leader";
  return `${endpoints} (revision ${Math.max(...revisions)}${state})`;
}

const CRITICAL_MEMBER_FINDING_BASE = { kind: "member", level: "critical" } as const;
