/**
 * Decides how another node, a response or a backup relates to a store, and what follows from that.
 * These names may change in any release.
 *
 * Raft assumes that disks keep their data. Nodes that lose theirs found a second store with the same
 * settings, and an old disk begins a second history. Four facts tell them apart, in this order:
 *
 * | Fact                    | Origin                    | If it differs   | If it is equal |
 * | ----------------------- | ------------------------- | --------------- | -------------- |
 * | cluster id              | digest of the first list  | another store   | cannot tell    |
 * | store id                | random, from version 6    | another store   | the same store |
 * | directories of a member | random, one for each      | another store   | the same store |
 * | beginning of a term     | its entry, from version 9 | another history | one history    |
 *
 * A missing fact is no difference. verdict.ts decides whether a node stops. The others judge so:
 *
 * | Who judges    | Evidence                                               | What follows           |
 * | ------------- | ------------------------------------------------------ | ---------------------- |
 * | any node      | a request names another store                          | it refuses             |
 * | a client      | another store at an endpoint that never had its own    | `different_clusters`   |
 * |               | another cluster behind all its proxies; its own serves | `different_clusters`   |
 * |               | another store at a member's URL; its own has a quorum  | it avoids that URL     |
 * |               | the same; its own has none, and was replaced (1)       | it changes its store   |
 * | `health`      | two stores, or two leaders that each confirm a quorum  | critical               |
 * | the schedule  | a backup of its store, and not of another history      | it may rotate          |
 * |               | one of another history, or of a lost store             | it stays; critical     |
 * |               | any other                                              | it stays; a warning    |
 * | a restore     | backups of several stores                              | the operator chooses   |
 *
 * 1. The other store has a new cluster id, or more of the members respond for it. If it began empty, the
 *    client's leases and locks end.
 *
 * @module
 */

export {
  mayBeBackupOf,
  predecessorOf,
  storesToRollBackFrom,
  storeToRestore,
} from "./backup_choice.ts";
export { decodeAcceptedStore, encodeAcceptedStore } from "./accepted_store.ts";
export {
  beganEmpty,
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
  isFromSelf,
  isRestored,
  memberIn,
  type NodeView,
  rosterOf,
} from "./roster.ts";
export {
  beganAnewAfter,
  compareWithBackup,
  kindOfStore,
  namesStore,
  provesStoreLost,
  type RunningStore,
} from "./backups.ts";
