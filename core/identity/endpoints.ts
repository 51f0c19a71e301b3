// Decides which store a client uses, and which of several nodes belong together.

import { areTwoClusters, compareStores, type StoreIdentity } from "./relation.ts";
import { isRestored } from "./roster.ts";

/** Whether two stores are proven to differ. */
export function isOtherStore(a: StoreIdentity, b: StoreIdentity): boolean {
  return compareStores(a, b) === "other";
}

/** Names a store by the id that tells it from another one. */
export function describeStore(store: StoreIdentity, other: StoreIdentity): string {
  return areTwoClusters(store, other)
    ? `${store.clusterId}`
    : `${store.clusterId} (store ${store.storeId})`;
}

/** The response of a node that a client has asked whether its store is still there. */
export interface Witness {
  readonly store: StoreIdentity;
  /** Whether its URL has ever served the client's store. */
  readonly wasMember: boolean;
  /** Whether it has failed to confirm a quorum. */
  readonly lacksQuorum: boolean;
}

/**
 * Returns the store that has replaced a client's store; null if the client stays with its own.
 *
 * @param witnesses All known nodes that respond.
 */
export function successorOf(
  own: StoreIdentity,
  witnesses: readonly Witness[],
): StoreIdentity | null {
  const remaining = witnesses.filter(({ store }) => !isOtherStore(own, store));
  if (remaining.some(({ lacksQuorum }) => !lacksQuorum)) return null;
  const changed = witnesses.filter(({ store, wasMember }) => wasMember && isOtherStore(own, store));
  const [nodes, rivals = []] = groupByStore(changed, ({ store }) => store)
    .toSorted((a, b) => b.length - a.length);
  if (nodes === undefined || nodes.length === rivals.length) return null;
  const { store } = nodes[0];
  // A restore and a recovery change the cluster id. A node that has lost its disk keeps it, and
  // must not take over the clients while the others restart.
  return areTwoClusters(own, store) || nodes.length > remaining.length ? store : null;
}

/**
 * Whether the store that has replaced another is proven to have begun without its data.
 *
 * @param successor `membersIndex` is the log index of its member list, if it names one.
 */
export function beganEmpty(
  successor: StoreIdentity & { readonly membersIndex?: number | null },
  former: StoreIdentity,
): boolean {
  const { membersIndex = null } = successor;
  return membersIndex === null ? !areTwoClusters(successor, former) : !isRestored(membersIndex);
}

/**
 * Divides nodes into stores. The first node of each group has the most evidence of its store. A node
 * with too little joins the first store that it may belong to.
 */
export function groupByStore<T>(
  nodes: readonly T[],
  storeOf: (node: T) => StoreIdentity,
): readonly (readonly [T, ...T[]])[] {
  const idCountOf = (node: T) => {
    const { clusterId, storeId } = storeOf(node);
    return [clusterId, storeId].filter((id) => typeof id === "string").length;
  };
  const groups: [T, ...T[]][] = [];
  for (const node of nodes.toSorted((a, b) => idCountOf(b) - idCountOf(a))) {
    const group = groups.find(([first]) => !isOtherStore(storeOf(first), storeOf(node)));
    if (group === undefined) groups.push([node]);
    else group.push(node);
  }
  return groups;
}
