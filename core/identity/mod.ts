/**
 * Decides how another node, a response or a backup relates to a store, and what follows from that.
 * These names may change in any release.
 *
 * @module
 */

export { mayBeBackupOf, storesToRollBackFrom, storeToRestore } from "./backup_choice.ts";
export { decodeAcceptedStore, encodeAcceptedStore } from "./accepted_store.ts";
export {
  describeStore,
  groupByStore,
  isOtherStore,
  successorOf,
  type Witness,
} from "./endpoints.ts";
export {
  areTwoClusters,
  compareStores,
  isOtherDirectory,
  type MemberDirectory,
  type Relation,
  type StoreIdentity,
} from "./relation.ts";
export {
  areTwoStores,
  continuesMembership,
  isRestored,
  type NodeView,
  rosterOf,
} from "./roster.ts";
export {
  isFromSelf,
  isListedCluster,
  mayBeEmptiedFounder,
  type MemberList,
  mustYield,
  type OwnMembership,
  type Standing,
  standingIn,
} from "./member_list.ts";
export {
  beganAnewAfter,
  compareWithBackup,
  kindOfStore,
  namesStore,
  provesStoreLost,
  type RunningStore,
} from "./backups.ts";
