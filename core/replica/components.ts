// Wires up the components of a replica. Each has one job, and writes into the shared
// `ReplicaOutput`.

import { drawId } from "../random.ts";
import type { RaftNode } from "../raft/node.ts";
import { AdminRequests } from "./requests/admin_requests.ts";
import { AppliedRecordScheduler } from "./startup/applied_record_scheduler.ts";
import { StartupCatchUpTracker } from "./startup/startup_catch_up_tracker.ts";
import { ContentChecker } from "./checks/content_checker.ts";
import { StateHashDivergenceChecker } from "./checks/state_hash_divergence_checker.ts";
import { MemberQuotas } from "./members/member_quotas.ts";
import { MemberReports } from "./members/member_reports.ts";
import { MemberVersions } from "./members/member_versions.ts";
import { UnansweredRequestTracker } from "./requests/unanswered_request_tracker.ts";
import type { ReplicaOptions } from "./options.ts";
import type { ReplicaOutput } from "./output.ts";
import { MaintenanceCommandProposer } from "./requests/maintenance_command_proposer.ts";
import { Proposals } from "./requests/proposals.ts";
import { type ReadIndexRecipient, ReadIndexRequests } from "./requests/read_index_requests.ts";
import { RemovalDetector } from "./members/removal_detector.ts";
import { CorruptionRepairer } from "./snapshots/corruption_repairer.ts";
import { SnapshotPolicy } from "./snapshots/snapshot_policy.ts";
import { SnapshotCoordinator } from "./snapshots/snapshot_coordinator.ts";
import { ClusterStatusCollector } from "./requests/cluster_status_collector.ts";

/** Creates and holds the components of one replica. */
export class ReplicaComponents<Result> {
  readonly node: RaftNode<ReadIndexRecipient>;
  readonly open: UnansweredRequestTracker = new UnansweredRequestTracker();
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
    const run = { sender: drawId(random), termAtStart: recovered.hardState.term, output };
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
    this.policy.fitTo(options);
    this.policy.onRecovered(node.lastIndex);
    this.snapshots = new SnapshotCoordinator(node, {
      policy: this.policy,
      newest,
      output,
      machine,
    });
  }
}
