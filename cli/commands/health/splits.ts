// Finds nodes that take writes apart from each other: two stores, or two leaders of one store.

import type { Finding } from "@raftkv/core/api/findings";
import { groupByStore } from "@raftkv/core/identity/internal";
import { storeOf, type View } from "./views.ts";

/** The responses of the node at a URL. */
export interface NodeView extends View {
  readonly endpoint: string;
  /** Whether it has served a linearizable read in the same term, after all nodes had been seen. */
  readonly isLeaderConfirmed?: boolean;
  /** Whether that read lacked a revision that a leader with the same id and term had shown before. */
  readonly lacksWrites?: boolean;
}

/** The nodes of one store, or those that follow one leader. */
type Side = readonly NodeView[];

/** Groups of nodes that must not serve side by side. */
export interface Split {
  readonly kind: "stores" | "leaders";
  readonly sides: readonly Side[];
  /** The endpoints that the remedy says to stop; empty if the operator must choose a side. */
  readonly toStop: readonly string[];
  readonly finding: Finding;
}

/** Returns the splits that the views prove. */
export function splitsIn(views: readonly NodeView[]): readonly Split[] {
  const stores = storesIn(views);
  const leaders = rivalLeadersIn(views.filter(({ isLeaderConfirmed }) => isLeaderConfirmed));
  return [...stores.length > 1 ? [splitOfStores(stores)] : [], ...leaders.map(splitOfLeaders)];
}

/** Returns the sides of each store whose nodes name several leaders, as they also do in an election. */
export function rivalLeadersIn(views: readonly NodeView[]): readonly (readonly Side[])[] {
  // A copy of a member has its id, and may even have its term.
  const leaderOf = ({ status, lacksWrites = false }: NodeView) =>
    `${status?.leaderId} ${status?.term} ${lacksWrites}`;
  return storesIn(views.filter(isServing))
    .map((store) => [...Map.groupBy(store, leaderOf).values()])
    .filter((sides) => sides.length > 1);
}

/** Returns the leaders that have the id and term of this leader: it itself at any URL, and its copies. */
export function namesakesOf(view: NodeView, views: readonly NodeView[]): readonly NodeView[] {
  const { nodeId, term } = view.status ?? {};
  const store = storesIn(views.filter(isServing)).find((side) => side.includes(view)) ?? [];
  return store.filter(({ status }) =>
    status!.nodeId === nodeId && status!.leaderId === nodeId && status!.term === term
  );
}

/** Returns the revision of the node that has responded, or 0. */
export function ownRevisionOf(view: NodeView): number {
  return ownStatusOf(view)?.revision ?? 0;
}

/** Returns the URL that a node has in its own member list, or else its endpoint. */
export function ownUrlOf(view: NodeView): string {
  return ownStatusOf(view)?.url ?? view.endpoint;
}

function ownStatusOf({ status }: NodeView) {
  return status?.nodes.find(({ id }) => id === status.nodeId);
}

function storesIn(views: readonly NodeView[]): readonly Side[] {
  // A node that waits to join has no store.
  return groupByStore(views.filter(({ health }) => health.reason !== "joining"), storeOf);
}

function isServing({ status, lacksQuorum }: NodeView): boolean {
  return status !== undefined && status.leaderId !== null && lacksQuorum !== true;
}

function splitOfStores(sides: readonly Side[]): Split {
  const described = sides.map((side) => {
    const { clusterId, storeId } = storeOf(side[0]!);
    return `${storeId ? `store ${storeId}` : `cluster ${clusterId}`} at ${describeSide(side)}`;
  });
  const toStop = intrudersIn(sides).map(({ endpoint }) => endpoint);
  const remedy = toStop.length > 0
    ? `Stop the node at ${
      toStop.join(" and at ")
    }, which uses the address of a member of another store ` +
      "that is serving requests. Keep its data directory: it may hold writes that the others lack."
    : "If the endpoints are wrong, correct them. Otherwise choose one store, stop the nodes of " +
      "the others, and keep their data directories.";
  const problem = `The nodes belong to ${sides.length} stores: ${described.join("; ")}.`;
  return { kind: "stores", sides, toStop, finding: { ...CRITICAL, problem, remedy } };
}

/** Returns the nodes of the other stores, if one serving store alone lists all their URLs as its own. */
function intrudersIn(sides: readonly Side[]): Side {
  const othersOf = (side: Side) => sides.filter((other) => other !== side).flat();
  const owners = sides.filter((side) => {
    const members = side.filter(isServing).flatMap(({ status }) => status?.nodes ?? []);
    const urls = new Set(members.map(({ url }) => url));
    return othersOf(side).every((view) => urls.has(view.endpoint) || urls.has(ownUrlOf(view)));
  });
  return owners.length === 1 ? othersOf(owners[0]!) : [];
}

function splitOfLeaders(sides: readonly Side[]): Split {
  const described = sides.map((side) => {
    const { leaderId, term } = side[0]!.status!;
    return `${leaderId} in term ${term} for ${describeSide(side)}`;
  });
  const problem = `${sides.length} leaders each confirm a quorum: ${described.join("; ")}.`;
  const remedy = "Save each side with raftkv snapshot save FILE --node URL. Then stop the side " +
    "with a removed member or a copy of a data directory, and keep its files.";
  return { kind: "leaders", sides, toStop: [], finding: { ...CRITICAL, problem, remedy } };
}

function describeSide(side: Side): string {
  const endpoints = side.map(({ endpoint }) => endpoint).join(", ");
  const revisions = side.flatMap((view) => ownStatusOf(view)?.revision ?? []);
  if (revisions.length === 0) return endpoints;
  const state = side.some(isServing) ? "" : ", no leader";
  return `${endpoints} (revision ${Math.max(...revisions)}${state})`;
}

const CRITICAL = { kind: "member", level: "critical" } as const;
