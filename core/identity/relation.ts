// Decides from their ids whether two nodes, responses or backups belong to the same store.

/** A member and its data directory, which together help to identify a store. */
export interface MemberIncarnation {
  /** The member's id. */
  readonly id: string;
  /** The id of the member's data directory, if the configuration has recorded it. */
  readonly incarnation?: string | undefined;
}

/**
 * The ids by which a node, a response or a backup identifies its store. Any of them may be missing.
 */
export interface StoreIdentity {
  /**
   * The cluster id, a digest of the initial member list. Equal settings give equal ids, so only a
   * difference proves anything.
   */
  readonly clusterId?: string | null | undefined;
  /** The random id of the store, from cluster version 6 on. */
  readonly storeId?: string | null | undefined;
  /** The members of the store's configuration, with the ids of their data directories. */
  readonly members?: readonly MemberIncarnation[] | undefined;
}

/** The result of a comparison: provably the `same`, provably different (`other`), or `unknown`. */
export type Relation = "same" | "other" | "unknown";

/**
 * Decides whether two identities describe the same store. It compares the cluster ids first, then
 * the store ids, and then the incarnations of the members that both know.
 */
export function compareStores(a: StoreIdentity, b: StoreIdentity): Relation {
  if (haveDifferentClusterIds(a, b)) return "other";
  const byStoreId = compareIds(a.storeId, b.storeId);
  if (byStoreId !== "unknown") return byStoreId;
  const byDirectory = (a.members ?? []).map(({ id, incarnation }) =>
    compareIds(incarnation, b.members?.find((member) => member.id === id)?.incarnation)
  );
  if (byDirectory.includes("other")) return "other";
  return byDirectory.includes("same") ? "same" : "unknown";
}

/**
 * Whether both identities have a cluster id, and the two differ. A node has its cluster id from its
 * first start, before it has a store id.
 */
export function haveDifferentClusterIds(a: StoreIdentity, b: StoreIdentity): boolean {
  return compareIds(a.clusterId, b.clusterId) === "other";
}

/**
 * Whether a member's incarnation (the id of its data directory) is `recorded`, and the node
 * presents a different one or none.
 */
export function isIncarnationMismatch(
  recorded: string | null | undefined,
  shown: string | null | undefined,
): boolean {
  return typeof recorded === "string" && recorded !== shown;
}

/** Compares two ids of the same kind. The result is `unknown` if either is missing. */
export function compareIds(a: string | null | undefined, b: string | null | undefined): Relation {
  if (typeof a !== "string" || typeof b !== "string") return "unknown";
  return a === b ? "same" : "other";
}
