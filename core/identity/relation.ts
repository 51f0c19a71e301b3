// Compares two stores by the evidence that each shows.

/** A member, as far as it identifies a store. */
export interface MemberDirectory {
  /** The member's id. */
  readonly id: string;
  /** The id of its data directory, if the store has recorded it. */
  readonly incarnation?: string | undefined;
}

/** The evidence that a node, a response or a backup gives of its store. Any part may be missing. */
export interface StoreIdentity {
  /** The id of the cluster. Equal settings give equal ids, so only a difference proves anything. */
  readonly clusterId?: string | null | undefined;
  /** The random id of the store, from cluster version 6 on. */
  readonly storeId?: string | null | undefined;
  /** The members of a configuration. */
  readonly members?: readonly MemberDirectory[] | undefined;
}

/** Whether two stores are proven to be the `same`, one is proven to be an `other`, or neither. */
export type Relation = "same" | "other" | "unknown";

/** Compares two stores by the strongest evidence that both give. */
export function compareStores(a: StoreIdentity, b: StoreIdentity): Relation {
  if (areTwoClusters(a, b)) return "other";
  const byStoreId = compareIds(a.storeId, b.storeId);
  if (byStoreId !== "unknown") return byStoreId;
  const byDirectory = (a.members ?? []).map(({ id, incarnation }) =>
    compareIds(incarnation, b.members?.find((member) => member.id === id)?.incarnation)
  );
  if (byDirectory.includes("other")) return "other";
  return byDirectory.includes("same") ? "same" : "unknown";
}

/** Whether two cluster ids differ. A node has that id from its first start, before any other. */
export function areTwoClusters(a: StoreIdentity, b: StoreIdentity): boolean {
  return compareIds(a.clusterId, b.clusterId) === "other";
}

/** Whether a store has recorded the directory of a member, and a node shows another one or none. */
export function isOtherDirectory(
  recorded: string | null | undefined,
  shown: string | null | undefined,
): boolean {
  return typeof recorded === "string" && recorded !== shown;
}

/** Compares two ids of one kind. A missing id is no difference. */
export function compareIds(a: string | null | undefined, b: string | null | undefined): Relation {
  if (typeof a !== "string" || typeof b !== "string") return "unknown";
  return a === b ? "same" : "other";
}
