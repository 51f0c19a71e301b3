// All mutants, by what they concern.

import { ACCESS } from "./families/access.ts";
import { BACKUPS } from "./families/backups.ts";
import { CLIENT, CLIENT_EXCUSED } from "./families/client.ts";
import { CONDUCT, CONDUCT_EXCUSED } from "./families/conduct.ts";
import { DENO_KV } from "./families/deno_kv.ts";
import { ELECTIONS, ELECTIONS_EXCUSED } from "./families/elections.ts";
import { ETCD } from "./families/etcd.ts";
import { FAILING_DISKS, FAILING_DISKS_EXCUSED } from "./families/failing_disks.ts";
import { FLEET } from "./families/fleet.ts";
import { HARDWARE } from "./families/hardware.ts";
import { KV, KV_EXCUSED } from "./families/kv.ts";
import { LIMITS } from "./families/limits.ts";
import { LOCAL_STATE } from "./families/local_state.ts";
import { LOG_MEMORY } from "./families/log_memory.ts";
import { MEMBERSHIP, MEMBERSHIP_EXCUSED } from "./families/membership.ts";
import { OVERLOAD } from "./families/overload.ts";
import { PATIENCE } from "./families/patience.ts";
import { PROPOSAL_BUGS } from "./families/proposals.ts";
import { NODES } from "./families/nodes.ts";
import { READS, READS_EXCUSED } from "./families/reads.ts";
import { REPLICATION, REPLICATION_EXCUSED } from "./families/replication.ts";
import { REPAIR, REPAIR_EXCUSED } from "./families/repair.ts";
import { RISE } from "./families/rise.ts";
import { CONTENTS } from "./families/contents.ts";
import { SLOW_LINKS } from "./families/slow_links.ts";
import { SLOWNESS } from "./families/slowness.ts";
import { STORAGE, STORAGE_EXCUSED } from "./families/storage.ts";
import { TIME } from "./families/time.ts";
import { TRANSPORTS } from "./families/transports.ts";
import { VIEWS } from "./families/views.ts";
import { WORKLOADS } from "./families/workloads.ts";
import type { Exempt, Mutant } from "./mutant.ts";

/** Mutants that concern one part. */
export interface Family {
  /** Subject, for a heading. */
  readonly title: string;
  readonly mutants: readonly Mutant[];
  /** Known bugs that are not among them. */
  readonly excused: readonly Exempt[];
}

/** Families by name. */
export type Families = Readonly<Record<string, Family>>;

/** All of them. */
export const FAMILIES: Families = {
  elections: { title: "Elections", mutants: ELECTIONS, excused: ELECTIONS_EXCUSED },
  replication: { title: "Replication", mutants: REPLICATION, excused: REPLICATION_EXCUSED },
  membership: { title: "Membership", mutants: MEMBERSHIP, excused: MEMBERSHIP_EXCUSED },
  reads: { title: "Reads and repeated requests", mutants: READS, excused: READS_EXCUSED },
  proposals: { title: "Writes across a change of leader", mutants: PROPOSAL_BUGS, excused: [] },
  local_state: { title: "Answers from a node's own state", mutants: LOCAL_STATE, excused: [] },
  nodes: { title: "Whole nodes", mutants: NODES, excused: [] },
  backups: { title: "Backup targets and restores", mutants: BACKUPS, excused: [] },
  hardware: { title: "The disks and clocks of whole nodes", mutants: HARDWARE, excused: [] },
  conduct: {
    title: "Causeless elections, strangers, bounds",
    mutants: CONDUCT,
    excused: CONDUCT_EXCUSED,
  },
  contents: { title: "Comparison of contents", mutants: CONTENTS, excused: [] },
  slow_links: { title: "Slow links", mutants: SLOW_LINKS, excused: [] },
  slowness: { title: "Slowness that lasts", mutants: SLOWNESS, excused: [] },
  patience: { title: "Clients of slow nodes", mutants: PATIENCE, excused: [] },
  overload: { title: "Overload", mutants: OVERLOAD, excused: [] },
  kv: { title: "The store", mutants: KV, excused: KV_EXCUSED },
  limits: { title: "Sizes and quotas", mutants: LIMITS, excused: [] },
  access: { title: "Tokens, roles and the audit", mutants: ACCESS, excused: [] },
  deno_kv: { title: "Atomic writes", mutants: DENO_KV, excused: [] },
  etcd: { title: "The commands of etcd's API", mutants: ETCD, excused: [] },
  transports: { title: "Single transports", mutants: TRANSPORTS, excused: [] },
  time: { title: "Deadlines, clocks and upgrades", mutants: TIME, excused: [] },
  rise: { title: "The rise of an old cluster version", mutants: RISE, excused: [] },
  repair: { title: "Repair", mutants: REPAIR, excused: REPAIR_EXCUSED },
  client: { title: "The client", mutants: CLIENT, excused: CLIENT_EXCUSED },
  workloads: { title: "What programs notice", mutants: WORKLOADS, excused: [] },
  fleet: { title: "Mirrors and registrations", mutants: FLEET, excused: [] },
  storage: { title: "Storage", mutants: STORAGE, excused: STORAGE_EXCUSED },
  log_memory: { title: "Entries that leave memory", mutants: LOG_MEMORY, excused: [] },
  views: { title: "Views and the scratch file", mutants: VIEWS, excused: [] },
  failing_disks: {
    title: "Failing and full disks",
    mutants: FAILING_DISKS,
    excused: FAILING_DISKS_EXCUSED,
  },
};
