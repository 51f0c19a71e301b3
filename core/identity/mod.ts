/**
 * Decides whether another node, a response or a backup belongs to the same store, and what to do if
 * it does not. A store is the replicated data with its history.
 *
 * Raft assumes that disks keep their data. Nodes that lose their data can bootstrap a second store
 * with the same settings, and a disk that was rolled back can start a second history. Four facts
 * distinguish stores and histories, and are compared in this order:
 *
 * | Fact                    | Origin                          | If it differs   | If it is equal |
 * | ----------------------- | ------------------------------- | --------------- | -------------- |
 * | cluster id              | digest of the initial members   | another store   | cannot tell    |
 * | store id                | random, by the first leader     | another store   | the same store |
 * | incarnation of a member | random, for each data directory | another store   | the same store |
 * | start of a term         | its first entry                 | another history | one history    |
 *
 * A missing fact never counts as a difference. stop_decision.ts decides whether a node stops. All other
 * decisions are in this table:
 *
 * | Who decides | Observation                                            | Consequence            |
 * | ----------- | ------------------------------------------------------ | ---------------------- |
 * | any node    | a request names another store                          | it refuses the request |
 * | a client    | a given endpoint has only ever served another store    | `different_clusters`   |
 * |             | all its proxies lead to another cluster, but its own   | `different_clusters`   |
 * |             | store still serves                                     |                        |
 * |             | another store is at a member's URL, and its own store: |                        |
 * |             | - has a quorum                                         | it avoids that URL     |
 * |             | - has no quorum, and was replaced (1)                  | it switches stores     |
 * | `health`    | two stores, or two leaders that each confirm a quorum  | a critical finding     |
 * | scheduled   | a backup of this store and this history                | it may be rotated out  |
 * | backups     | a backup of another history of this store              | it is kept; critical   |
 * |             | any other backup                                       | it is kept; a warning  |
 * | a restore   | backups of several stores                              | the operator chooses   |
 *
 * 1. The other store has a new cluster id, or more of the members' URLs serve it than serve the
 *    client's store. If it began empty, the client's leases and locks end.
 *
 * @module
 */

export {
  backupGroupsForRollback,
  backupsOfPreviousStore,
  mayBeBackupOf,
  storeToRestoreIfOnlyOne,
} from "./backup_choice.ts";
export { decodeStoreMediaRange, encodeStoreMediaRange } from "./accepted_store.ts";
export {
  describeStore,
  findReplacementStore,
  groupByStore,
  isOtherStore,
  type NodeStoreReport,
  replacementBeganEmpty,
} from "./endpoints.ts";
export {
  compareStores,
  haveDifferentClusterIds,
  isIncarnationMismatch,
  type Relation,
  type StoreIdentity,
} from "./relation.ts";
export {
  belongToDifferentStores,
  findMemberById,
  isFromSelfOrCopy,
  isIndexOfRestoredStore,
  mayAdoptMemberList,
  memberListIncludingSelf,
  type NodeMembership,
} from "./member_list.ts";
export {
  carriesStoreId,
  compareStoreHistoryWithBackup,
  provesStoreWithoutIdLost,
} from "./backups.ts";
export { type CommitWithTermHistory, compareHistories } from "./history.ts";
