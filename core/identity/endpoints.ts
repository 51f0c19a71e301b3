// Decides when a client switches to another store, and which nodes belong to the same store.

import { compareStores, haveDifferentClusterIds, type StoreIdentity } from "./relation.ts";
import { isIndexOfRestoredStore } from "./member_list.ts";

/** Whether two stores are proven to differ. */
export function isOtherStore(a: StoreIdentity, b: StoreIdentity): boolean {
  return compareStores(a, b) === "other";
}

/**
 * Describes `store` for a message that contrasts it with `other`: by its cluster id if the cluster
 * ids differ, and else by its store id as well.
 */
export function describeStore(store: StoreIdentity, other: StoreIdentity): string {
  return haveDifferentClusterIds(store, other)
    ? `${store.clusterId}`
    : `${store.clusterId} (store ${store.storeId})`;
}

/** What one node reported when a client checked whether the client's store still has a quorum. */
export interface NodeStoreReport {
  readonly store: StoreIdentity;
  /**
   * Whether the node's URL has ever served the client's store, or is a configured URL that was in
   * that store's member list.
   */
  readonly wasMember: boolean;
  /**
   * Whether a linearizable read showed that the node has no quorum. False for a node of another
   * store, which is not tested.
   */
  readonly lacksQuorum: boolean;
}

/**
 * Returns the store that has replaced the client's store `own`, for example after a restore.
 * Returns null if the client should stay with `own`.
 *
 * @param reports The reports of all known nodes that responded.
 */
export function findReplacementStore(
  own: StoreIdentity,
  reports: readonly NodeStoreReport[],
): StoreIdentity | null {
  const remaining = reports.filter(({ store }) => !isOtherStore(own, store));
  if (remaining.some(({ lacksQuorum }) => !lacksQuorum)) return null;
  const changed = reports.filter(({ store, wasMember }) => wasMember && isOtherStore(own, store));
  const [nodes, rivals = []] = groupByStore(changed, ({ store }) => store)
    .toSorted((a, b) => b.length - a.length);
  if (nodes === undefined || nodes.length === rivals.length) return null;
  const { store } = nodes[0];
  // A restore and a recovery change the cluster id. A node that has lost its disk keeps the cluster
  // id, and must not attract the clients while the other members restart.
  return haveDifferentClusterIds(own, store) || nodes.length > remaining.length ? store : null;
}

/**
 * Whether a response from `successor`, the store that has replaced `former`, indicates that it
 * began empty instead of being restored or recovered. One response is no proof, since a node that
 * is joining a restored store has no log yet.
 *
 * @param successor `membersIndex` is the log index of its member list, if it names one.
 */
export function replacementBeganEmpty(
  successor: StoreIdentity & { readonly membersIndex?: number | null },
  former: StoreIdentity,
): boolean {
  const { membersIndex = null } = successor;
  return membersIndex === null
    ? !haveDifferentClusterIds(successor, former)
    : !isIndexOfRestoredStore(membersIndex);
}

/**
 * Groups nodes by the store that they belong to. The first node of each group is one that reports
 * the most ids (cluster id and store id). A node that reports too few to tell joins the first group
 * that it does not contradict.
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
