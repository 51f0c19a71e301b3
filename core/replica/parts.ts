// Wires up the components of a replica. Each has one job, and writes into the shared
// `ReplicaOutput`.

import { drawId } from "../random.ts";
import type { RaftNode } from "../raft/node.ts";
import { AdminRequests } from "./admin_requests.ts";
import { AppliedRecordScheduler } from "./applied_recorder.ts";
import { StartupCatchUpTracker } from "./catch_up.ts";
import { ContentChecker } from "./content_checker.ts";
import { StateHashDivergenceChecker } from "./corruption_checker.ts";
import { MemberQuotas } from "./member_quotas.ts";
import { MemberReports } from "./member_reports.ts";
import { MemberVersions } from "./member_versions.ts";
import { UnansweredRequestTracker } from "./open_requests.ts";
import type { ReplicaOptions } from "./options.ts";
import type { ReplicaOutput } from "./output.ts";
import { MaintenanceCommandProposer } from "./periodic_commands.ts";
import { ProposalIdAssignerAndStripper } from "./proposal_ids.ts";
import { Proposals } from "./proposals.ts";
import { type ReadIndexRecipient, ReadIndexRequests } from "./read_index_requests.ts";
import { RemovalDetector } from "./removal_detector.ts";
import { CorruptionRepairer } from "./repairs.ts";
import { SnapshotPolicy } from "./snapshot_policy.ts";
import { SnapshotCoordinator } from "./snapshots.ts";
import { ClusterStatusCollector } from "./status_queries.ts";

/** Creates and holds the components of one replica. */
export class ReplicaComponents<Result> {
  readonly node: RaftNode<ReadIndexRecipient>;
  readonly open: UnansweredRequestTracker = new UnansweredRequestTracker();
  readonly ids: ProposalIdAssignerAndStripper;
  readonly proposals: Proposals<Result>;
  readonly reads: ReadIndexRequests;
  readonly catchUp: StartupCatchUpTracker;
  readonly recorder: AppliedRecordScheduler = new AppliedRecordScheduler();
  readonly queries: ClusterStatusCollector;
  readonly checker: StateHashDivergenceChecker;
  readonly contents: ContentChecker;
  readonly admin: AdminRequests;
  readonly snapshots: SnapshotCoordinator;
  readonly removal: RemovalDetector;
  readonly maintenance: MaintenanceCommandProposer;
  readonly repairs: CorruptionRepairer;
  readonly reports: MemberReports | null = null;
  readonly versions: MemberVersions | null = null;
  readonly quotas: MemberQuotas | null = null;
  readonly policy: SnapshotPolicy;
  readonly heartbeatMs: number;
  /**
   * How long the node waits before it repeats a read index or status request, or stops expecting a
   * former leader's response to a command.
   */
  readonly responseTimeoutMs: number;

  constructor(
    options: ReplicaOptions<Result>,
    { node, output }: {
      readonly node: RaftNode<ReadIndexRecipient>;
      readonly output: ReplicaOutput<Result>;
    },
  ) {
    const { recovered, lastApplied, machine, random, reporting, timing } = options;
    const { heartbeatMs } = timing;
    this.node = node;
    this.heartbeatMs = heartbeatMs;
    this.responseTimeoutMs = 5 * heartbeatMs;
    const ids = this.ids = new ProposalIdAssignerAndStripper(options);
    const run = { sender: drawId(random), termAtStart: recovered.hardState.term, output, ids };
    this.proposals = new Proposals(machine, { ...run, reporting });
    this.admin = new AdminRequests(run);
    this.removal = new RemovalDetector(options.id);
    this.reads = new ReadIndexRequests(random, output);
    this.catchUp = new StartupCatchUpTracker(node, {
      lastApplied,
      timing,
      reads: this.reads,
      output,
    });
    this.queries = new ClusterStatusCollector(this.responseTimeoutMs, output);
    this.checker = new StateHashDivergenceChecker(machine, { heartbeatMs, output });
    const { hashContents, now: { monotonicMs: nowMs } } = options;
    this.contents = new ContentChecker({ node, machine, hashContents, output, nowMs });
    this.maintenance = new MaintenanceCommandProposer(machine, { node, random });
    this.repairs = new CorruptionRepairer(node, { heartbeatMs, output });
    if (reporting !== undefined) {
      this.reports = new MemberReports({ ...options, reporting }, output);
      this.versions = new MemberVersions(this.reports, reporting);
      this.quotas = new MemberQuotas(this.reports, machine);
    }
    const newest = recovered.snapshot;
    this.policy = new SnapshotPolicy(options.snapshotLogBytesMin, newest, random);
    this.policy.measure(machine);
    this.policy.onRecovered(node.lastIndex);
    this.snapshots = new SnapshotCoordinator(node, {
      policy: this.policy,
      newest,
      output,
      machine,
    });
  }
}
