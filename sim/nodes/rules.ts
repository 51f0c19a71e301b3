// The promises that a run of whole nodes checks, and the situations that a batch must reach.

import { HISTORY_RULES } from "@raftkv/sim/history";

/** The promises, with their numbers in tests/README.md. */
export const RULES = {
  oneLeader: "I1 election safety",
  acknowledged: HISTORY_RULES.acknowledged,
  phantom: HISTORY_RULES.phantom,
  exactlyOnce: HISTORY_RULES.exactlyOnce,
  serializable: HISTORY_RULES.serializable,
  fresh: HISTORY_RULES.fresh,
  watch: HISTORY_RULES.watch,
  fencing: HISTORY_RULES.fencing,
  majority: "I38 a connected majority serves",
  deadline: "I39 every request ends",
  equalStates: "I45 members agree",
  quota: "I54 a full store refuses nothing but growth",
  secondStore: "I55 empty members found no second store",
  place: "I56 no member loses its place",
  procedure: "I59 a procedure ends, or says what it waits for",
  time: "I57 a node does not go back in time",
  leaderChange: "I58 a change of leader fails no request",
  backup: "I60 backups and rollbacks bring back the state of their revision",
  exception: "I61 no unexpected error",
  heldLock: "I62 a rollback leaves a held lock alone",
  imported: "I63 an import leaves out no key",
  lastBackup: "I64 the last good backup of every store survives",
  deletedData: "I65 a node without its data directory exits",
  machineVersion: "I66 a version of a machine begins only once all members have it",
  noReplay: "I67 a machine applies no command again after a clean stop",
} as const;

/** One of {@linkcode RULES}. */
export type Rule = keyof typeof RULES;

/** The situations that a large batch of seeds must reach. */
export const MARKS = [
  "a bare majority serves",
  "a majority serves although a voter's log lacks another",
  "a rolling restart ends",
  "the cluster version is raised",
  "a member heals",
  "a member is replaced",
  "a member is added",
  "a member is removed",
  "a member moves",
  "a removed node exits",
  "an empty clone waits",
  "a clone with data exits",
  "a small host stays a learner",
  "a full store takes writes again",
  "a store outgrows the memory of its hosts, and takes writes",
  "a read passes slow readers",
  "a rollback ends",
  "a rollback meets a lock that was taken after its plan",
  "an import ends",
  "an import is continued",
  "a saved backup is restored",
  "a scheduled backup is restored",
  "a backup is skipped for the log",
  "the latest backup is damaged",
  "a stale backup is saved without a majority",
  "an empty store passes the revision of a lost one's backups",
  "a node notices that its data was deleted",
  "a cluster is recovered from one member",
  "a second store serves until a member with data returns",
  "the old directory of a healed member returns in vain",
  "a node installs a snapshot",
  "a restarted node serves a stale read without a leader",
  "a plain write outlives a change of leader",
  "a write of unknown outcome took effect",
  "a write is reported as not applied",
  "a watch delivers events",
  "a quiet watch resumes after its start was compacted",
  "a quiet watch ends since its events were compacted",
  "a lock changes hands",
] as const;

/** The situations that a large batch of a program's own machine must reach. */
export const MACHINE_MARKS = [
  "a bare majority serves",
  "a rolling restart ends",
  "the cluster version is raised",
  "a member heals",
  "a member is replaced",
  "a member is added",
  "a member is removed",
  "a node installs a snapshot",
  "a saved backup is restored",
  "the version of the machine is raised",
  "a command outlives the version of its node",
  "a release without the cluster's version stops",
  "a corrected program gets its lost state back",
] as const;

/** One of {@linkcode MARKS} and {@linkcode MACHINE_MARKS}. */
export type Mark = typeof MARKS[number] | typeof MACHINE_MARKS[number];
