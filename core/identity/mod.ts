/**
 * Decides how another node, a response or a backup relates to a store, and what follows from that.
 * These names may change in any release.
 *
 * @module
 */

export {
  compareStores,
  type MemberDirectory,
  type Relation,
  type StoreIdentity,
} from "./relation.ts";
