// Two kinds of lists for the simulations of whole nodes:
//
// - The rules are the invariants that a run checks. A check names the broken one in `World.fail`.
// - The marks are rare situations, which the code counts with `World.hit`. A large batch of seeds
//   must reach each mark, or it has not tested what it is meant to test.

import { HISTORY_RULES } from "@raftkv/sim/history";

/**
 * The invariants, with their numbers in tests/methods/invariants.md. A run checks those of
 * sim/invariants as well.
 */
export const INVARIANT_NAMES = {
  oneLeader: "I1 election safety",
  acknowledged: HISTORY_RULES.acknowledged,
  phantom: HISTORY_RULES.phantom,
  exactlyOnce: HISTORY_RULES.exactlyOnce,
  serializable: HISTORY_RULES.serializable,
  fresh: HISTORY_RULES.fresh,
  watch: HISTORY_RULES.watch,
  lease: HISTORY_RULES.lease,
  atomic: HISTORY_RULES.atomic,
  access: HISTORY_RULES.access,
  fencing: HISTORY_RULES.fencing,
  synced: "I33 what the store calls durable is synced",
  fullDisk: "I34 a node outlives a full disk",
  whole: "I35 a start finds a snapshot and a log that reaches it",
  majority: "I38 a connected majority serves",
  deadline: "I39 every request ends",
  equalStates: "I45 members agree",
  rise: "I53 only an entry raises the version, before any new command",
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
  founder: "I68 an emptied founder yields, and a restored store does not",
  oneStore: "I69 a client keeps to one store",
  health: "I70 health names two stores, and gives no harmful advice",
  choice: "I71 the manual's restore takes the backup of the right store",
  lastCopy: "I72 a witness keeps the last copy, and the loss is reported",
  removed: "I73 a removed member finds out",
  contents: "I74 different contents are found, and the outvoted member is fenced",
  falseAlarm: "I75 members with the same log report no different contents",
  loss: "I76 a holder learns of a loss",
  queue: "I77 a queue loses no message, and repeats none within its lease",
  failover: "I78 a client reaches the members that it could have learned of",
  clocks: "I83 wrong clocks change no expiry, and are reported",
  slowLink: "I86 a member behind a slow link catches up, and disturbs nobody",
  slowMajority: "I87 a slow majority serves",
  steadyTerms: "I88 slowness causes no lasting elections",
  hungDisk: "I89 a node whose disk hangs sends its clients away, and is named",
  flood: "I90 one program's flood of writes costs no other a lease",
  mirror: "I91 a mirror shows whole revisions of the store, and catches up",
  registration: "I92 a registration keeps its own key listed, and no other",
  cleanStop: "I93 a clean stop leaves no unfinished snapshot",
  majorityReport: "I94 a node without a majority says so, once",
  recorded: "I95 the data of an earlier release outlives the rise",
  raise: "I96 a restored store raises its revision before it serves",
} as const;

/** The key of an invariant in {@linkcode INVARIANT_NAMES}. */
export type InvariantKey = keyof typeof INVARIANT_NAMES;

/** The situations of runs that begin on old directories. The rise raises the cluster version. */
export const RISE_COVERAGE_MARKS = [
  "a write arrives before the rise is appended",
  "a crash comes during the election, before the rise is appended",
  "a crash comes between the append and the commit of the rise",
  "a crash comes before all members apply the committed rise",
  "a partition comes during the election, before the rise is appended",
  "a partition comes between the append and the commit of the rise",
  "a partition comes before all members apply the committed rise",
  "a node saves a snapshot before the rise",
  "a node restarts on an old-version snapshot",
  "the version rises while a member is down",
] as const;

/** The situations that a large batch of `deno task sim --nodes` must reach. */
export const KV_NODE_COVERAGE_MARKS = [
  ...RISE_COVERAGE_MARKS,
  "a bare majority serves",
  "a majority serves although a voter's log lacks another",
  "a node reports that its majority is back",
  "a rolling restart ends",
  "a member heals",
  "a member is replaced",
  "a member is added",
  "a member is removed",
  "a learner is replaced",
  "a member moves",
  "two members swap their addresses",
  "an address is used again",
  "a forgotten volume returns",
  "a member that was restored alone joins again",
  "an emptied founder heals",
  "an emptied founder hears its peers, and exits",
  "an emptied founder yields",
  "a majority serves beside a stray node",
  "health names two stores",
  "the operator stops a second store on the advice of health",
  "a client keeps to its store beside another",
  "a client follows a new store",
  "all volumes return after an accidental store",
  "a backup is chosen among several stores",
  "a restore with old settings serves",
  "a witness keeps the last copy",
  "backups outlive a disk that was set back",
  "a removed member exits beside a clone",
  "a removed node exits",
  "an empty clone waits",
  "a clone with data exits",
  "a small host stays a learner",
  "a full store takes writes again",
  "a store outgrows the memory of its hosts, and takes writes",
  "a read passes slow readers",
  "a member catches up over a slow link",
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
  "empty founders wait for the member with the data",
  "the old directory of a healed member returns in vain",
  "a node exits for an I/O error",
  "a full disk has space again",
  "peers repair a damaged node",
  "a damaged member is replaced",
  "a leader replaces its damaged snapshot",
  "keys expire in time under wrong clocks",
  "a node installs a snapshot",
  "a stopping node abandons its snapshot",
  "a stopping node finishes its snapshot",
  "a restarted node serves a stale read without a leader",
  "a plain write outlives a change of leader",
  "a write of unknown outcome took effect",
  "a write is reported as not applied",
  "a watch delivers events",
  "a quiet watch resumes after its start was compacted",
  "a quiet watch ends since its events were compacted",
  "an outvoted member is replaced",
  "a lock changes hands",
  "a holder loses its lock",
  "a listener dies with a message",
  "a message uses up its attempts",
  "a program with one kind of call outlives its node",
  "a direct call succeeds",
  "a follower serves a read of the latest write",
  "a fleet is listed and current",
  "a registration undoes an edit",
  "a mirror and a registration outlive their store",
] as const;

/** The situations that a large batch with a custom state machine (`--machine`) must reach. */
export const CUSTOM_MACHINE_COVERAGE_MARKS = [
  "a bare majority serves",
  "a rolling restart ends",
  "a member heals",
  "a member is replaced",
  "a member is added",
  "a member is removed",
  "a node installs a snapshot",
  "a stopping node finishes its snapshot",
  "a saved backup is restored",
  "the version of the machine is raised",
  "a command outlives the version of its node",
  "a release without the cluster's version stops",
  "a corrected program gets its lost state back",
] as const;

/** The situations that a large batch under lasting slowness (`--liveness`) must reach. */
export const LIVENESS_COVERAGE_MARKS = [
  "a leader keeps its term through syncs of over a second",
  "a leader gives way to faster disks",
  "a slow majority elects a leader",
  "a node with a hung disk is named",
  "a member heals",
  "a lock changes hands",
  "a client's write succeeds after its share of the time",
  "a flood of writes costs no lease",
] as const;

/** A coverage mark: a situation that a large batch of one of the three simulations must reach. */
export type Mark = (
  | typeof KV_NODE_COVERAGE_MARKS
  | typeof CUSTOM_MACHINE_COVERAGE_MARKS
  | typeof LIVENESS_COVERAGE_MARKS
)[number];
