// Observes a simulated cluster from outside, and throws as soon as an invariant is broken. No crash
// of a node erases what it has seen.
//
// Each checker in this folder opens with its rule, a sequence that would break it, and its
// exceptions. A bare § cites the Raft paper, and "thesis" is Ongaro's dissertation. `rule.ts`
// explains the words "step" and "batch".

import {
  DEFAULT_FLOW_CONTROL,
  DEFAULT_TIMING,
  type Entry,
  type Envelope,
  type FlowControlOptions,
  type LogIndex,
  type LogPosition,
  type Message,
  type NodeId,
  type NodeStatus,
  type PersistBatch,
  type RaftTiming,
  type SnapshotMeta,
} from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput, NodeObserver } from "../observe/observer.ts";
import { AppendWindowRule } from "./append_windows.ts";
import { ApplyOrderRule } from "./apply_order.ts";
import { OnlyVotersCampaignRule } from "./only_voters_campaign.ts";
import { CaughtUpBeforePromotionRule } from "./caught_up_voters.ts";
import { JustifiedTermChangeRule } from "./justified_term_changes.ts";
import { GlobalLog } from "./global_log.ts";
import { CommitQuorumRule } from "./commit_quorum.ts";
import { CommittedEntriesStayRule } from "./committed_entries.ts";
import { SafeMembershipChangeRule } from "./configurations.ts";
import { ElectedByQuorumRule } from "./counted_votes.ts";
import { DurableBeforePromisedRule } from "./durable_promises.ts";
import { DurableTermRule } from "./durable_terms.ts";
import { ElectionSafetyRule } from "./election_safety.ts";
import { EqualStatesRule } from "./equal_states.ts";
import { TermAdoptionRule } from "./term_adoption.ts";
import { FollowerResponseTracker } from "./follower_responses.ts";
import { BoundedDelayedResponsesRule } from "./bounded_delayed_responses.ts";
import { NodeIdentityRule } from "./identities.ts";
import { NoRejectionAfterAckRule } from "./acknowledged_entries.ts";
import { NoNeedlessStepDownRule } from "./no_needless_step_down.ts";
import { LeaderAppendOnlyRule } from "./leader_append_only.ts";
import { LeaderCompletenessRule } from "./leader_completeness.ts";
import { LeaderContactTracker } from "./leader_contact.ts";
import { LogMatchingRule } from "./log_matching.ts";
import { ResendLostAppendsRule } from "./lost_appends.ts";
import { LeaderStickinessRule } from "./leader_stickiness.ts";
import { MatchIndexRule } from "./match_index.ts";
import { NoOlderReadsAfterRestartRule } from "./no_going_back.ts";
import { OneVotePerTermRule } from "./one_vote.ts";
import { NoStaleTermResponseRule } from "./stale_term_responses.ts";
import { LogIndexOrderRule } from "./progress_order.ts";
import { JustifiedVoteRefusalRule } from "./refused_votes.ts";
import { RemovedLeaderStepsDownRule } from "./removed_leaders.ts";
import { NoNeedlessResendRule } from "./resent_entries.ts";
import type { NodeStatusAndConfiguration, NodeStatusChange, Rule } from "./rule.ts";
import { SnapshotMetadataRule } from "./snapshots.ts";
import { NoNeedlessSplitVoteRule } from "./split_votes.ts";
import { PeerAuthenticationRule } from "./peer_authentication.ts";
import { HungLeaderStepsDownRule } from "./stuck_leaders.ts";
import { BoundedUncommittedTailRule } from "./uncommitted_tails.ts";
import { UpToDateVoteRule } from "./up_to_date_votes.ts";

/**
 * Counts of the events that the invariant checker has seen. If a count stays 0, the run has not
 * tested that situation.
 */
export interface Sightings {
  /** The number of terms that have had a leader. */
  readonly leaderships: number;
  /** The number of elections that were won while another node still acted as leader. */
  readonly rivals: number;
  /** The number of disk writes that replaced log entries that were already durable. */
  readonly truncations: number;
  /** The number of entries that were committed by a leader of a later term than their own. */
  readonly inherited: number;
  /** The number of snapshots that nodes have received from a peer and installed. */
  readonly installs: number;
  /** The number of messages sent, by type. */
  readonly messages: ReadonlyMap<Message["type"], number>;
}

/** Passes each event of a cluster to the checkers of all invariants. */
export class InvariantChecker implements NodeObserver {
  readonly #nodes: () => readonly ObservableNode[];
  readonly #globalLog: GlobalLog;
  readonly #hooks: RulesByHook;
  readonly #last = new Map<NodeId, NodeStatusAndConfiguration>();
  readonly #messages = new Map<Message["type"], number>();
  #rivals = 0;
  #truncations = 0;
  #installs = 0;

  /**
   * Creates a checker that has seen no events.
   *
   * @param nodes Returns all nodes, whether or not they are members.
   * @param timing The nodes' timeouts. Default: those of production.
   * @param windows The nodes' limits of flow control. Default: those of production.
   * @param statesMayDiffer Whether some state machines are wrong on purpose, so that I13 and I26
   * are not checked. If it is a function, it is called again at each event.
   * @param start If the cluster was restored from a snapshot, the last entry that the snapshot
   * covers.
   * @param committed The entries after `start` that were committed before the observation began.
   */
  constructor(
    nodes: () => readonly ObservableNode[],
    {
      statesMayDiffer = false,
      timing = DEFAULT_TIMING,
      windows = DEFAULT_FLOW_CONTROL,
      start,
      committed = [],
    }: {
      readonly statesMayDiffer?: boolean | (() => boolean);
      readonly timing?: RaftTiming;
      readonly windows?: FlowControlOptions;
      readonly start?: LogPosition | undefined;
      readonly committed?: readonly Entry[];
    } = {},
  ) {
    this.#nodes = nodes;
    const globalLog = this.#globalLog = new GlobalLog(start, committed);
    const node = (id: NodeId) => this.#node(id);
    const contact = new LeaderContactTracker(timing);
    const responses = new FollowerResponseTracker();
    this.#hooks = groupRulesByHook([
      new ElectionSafetyRule(globalLog),
      new OneVotePerTermRule(),
      new DurableTermRule(),
      new LeaderAppendOnlyRule(),
      new CommittedEntriesStayRule(globalLog),
      new LogMatchingRule(globalLog),
      new LeaderCompletenessRule(globalLog),
      new CommitQuorumRule(globalLog, nodes),
      new LogIndexOrderRule(),
      new ApplyOrderRule(globalLog),
      new NoOlderReadsAfterRestartRule(globalLog),
      new EqualStatesRule(
        node,
        typeof statesMayDiffer === "function" ? statesMayDiffer : () => statesMayDiffer,
      ),
      new UpToDateVoteRule(),
      responses,
      new MatchIndexRule(globalLog, responses, node),
      new NoRejectionAfterAckRule(),
      new SafeMembershipChangeRule(globalLog),
      new CaughtUpBeforePromotionRule(responses, timing.electionTimeoutMsMin),
      new ElectedByQuorumRule(),
      new OnlyVotersCampaignRule(globalLog),
      new RemovedLeaderStepsDownRule(globalLog),
      new SnapshotMetadataRule(globalLog),
      new DurableBeforePromisedRule(),
      new NoStaleTermResponseRule(),
      new HungLeaderStepsDownRule(timing.electionTimeoutMsMax),
      contact,
      new LeaderStickinessRule(contact),
      new JustifiedTermChangeRule(contact),
      new NoNeedlessStepDownRule(timing),
      new TermAdoptionRule(contact),
      new JustifiedVoteRefusalRule(contact),
      new NoNeedlessSplitVoteRule(),
      new NodeIdentityRule(committed),
      new AppendWindowRule(windows),
      new BoundedUncommittedTailRule(windows.uncommittedBytesMax),
      new BoundedDelayedResponsesRule(),
      new NoNeedlessResendRule(),
      new ResendLostAppendsRule(timing.electionTimeoutMsMin),
      new PeerAuthenticationRule(),
    ]);
  }

  /**
   * The counts of elections, log truncations, messages and other events that the checker has seen.
   */
  get sightings(): Sightings {
    return {
      leaderships: this.#globalLog.leaders.size,
      rivals: this.#rivals,
      truncations: this.#truncations,
      inherited: this.#globalLog.inherited,
      installs: this.#installs,
      messages: this.#messages,
    };
  }

  onStepped(node: ObservableNode): void {
    this.#onSeen(node);
    const status = node.status();
    if (status === null) return;
    for (const rule of this.#hooks.onCycle) rule.onCycle!(node, status);
  }

  #onSeen(node: ObservableNode): void {
    const status = node.status();
    const { configuration, configurationIndex } = node;
    if (status === null || configuration === null || configurationIndex === null) return;
    const before = this.#last.get(node.id) ?? null;
    const isSame = before !== null && before.configurationIndex === configurationIndex &&
      isSameStatus(before.status, status);
    if (isSame) return;
    const now = { status, configuration, configurationIndex };
    const step = { node, now, before };
    for (const rule of this.#hooks.onStepped) rule.onStepped!(step);
    if (status.role === "leader") this.#onLeads(step);
    if (status.commitIndex > this.#globalLog.committedIndex) this.#onCommitting(step);
    for (const rule of this.#hooks.onCommitted) rule.onCommitted!(step);
    this.#last.set(node.id, now);
  }

  onSent(node: ObservableNode, envelope: Envelope): void {
    const { type } = envelope.message;
    this.#messages.set(type, (this.#messages.get(type) ?? 0) + 1);
    for (const rule of this.#hooks.onSent) rule.onSent!(node, envelope);
  }

  onPosted(node: ObservableNode, to: NodeId, bytes: Uint8Array): void {
    for (const rule of this.#hooks.onPosted) rule.onPosted!(node, to, bytes);
  }

  onReleased(node: ObservableNode, envelopes: readonly Envelope[]): void {
    for (const rule of this.#hooks.onReleased) rule.onReleased!(node, envelopes);
  }

  onDelivered(node: ObservableNode, from: NodeId, bytes: Uint8Array): void {
    for (const rule of this.#hooks.onDelivered) rule.onDelivered!(node, from, bytes);
  }

  onReceived(node: ObservableNode, from: NodeId, message: Message): void {
    for (const rule of this.#hooks.onReceived) rule.onReceived!(node, from, message);
  }

  onTold(node: ObservableNode, input: NodeInput): void {
    for (const rule of this.#hooks.onTold) rule.onTold!(node, input);
  }

  onWriting(node: ObservableNode, batch: PersistBatch): void {
    for (const rule of this.#hooks.onWriting) rule.onWriting!(node, batch);
  }

  onPersisting(node: ObservableNode, batch: PersistBatch): void {
    const first = batch.entries[0];
    if (first !== undefined && first.index <= node.disk.lastIndex) this.#truncations++;
    for (const rule of this.#hooks.onPersisting) rule.onPersisting!(node, batch);
  }

  onPersisted(node: ObservableNode, batch: PersistBatch): void {
    for (const rule of this.#hooks.onPersisted) rule.onPersisted!(node, batch);
  }

  onSnapshot(node: ObservableNode, meta: SnapshotMeta): void {
    for (const rule of this.#hooks.onSnapshot) rule.onSnapshot!(node, meta);
  }

  onInstalled(node: ObservableNode, meta: SnapshotMeta): void {
    this.#installs++;
    for (const rule of this.#hooks.onInstalled) rule.onInstalled!(node, meta);
  }

  onApplied(id: NodeId, entry: Entry): void {
    // A node applies an entry before the step that committed it ends, so record that commit first.
    const node = this.#node(id);
    if (node !== undefined && entry.index > this.#globalLog.committedIndex) this.#onSeen(node);
    for (const rule of this.#hooks.onApplied) rule.onApplied!(id, entry);
  }

  onCarriedOut(id: NodeId, entry: Entry, result: unknown): void {
    for (const rule of this.#hooks.onCarriedOut) rule.onCarriedOut!(id, entry, result);
  }

  /** Forgets the last status of a node, since a restart may lower its indexes. */
  onCrashed(id: NodeId): void {
    this.#last.delete(id);
    for (const rule of this.#hooks.onCrashed) rule.onCrashed!(id);
  }

  /** Whether any entry is committed. The first one is the configuration of the founders. */
  get isFounded(): boolean {
    return this.#globalLog.committedIndex > 0;
  }

  onStarted(node: ObservableNode): void {
    for (const rule of this.#hooks.onStarted) rule.onStarted!(node);
  }

  #onLeads(step: NodeStatusChange): void {
    const { id, term } = step.now.status;
    if (this.#globalLog.leaders.has(term)) return;
    this.#globalLog.leaders.set(term, id);
    const leads = (other: ObservableNode) => other.id !== id && other.status()?.role === "leader";
    if (this.#nodes().some(leads)) this.#rivals++;
    for (const rule of this.#hooks.onElected) rule.onElected!(step);
  }

  #onCommitting(step: NodeStatusChange): void {
    const first = (this.#globalLog.committedIndex + 1) as LogIndex;
    const commit = { ...step, first, last: step.now.status.commitIndex };
    for (const rule of this.#hooks.onCommitting) rule.onCommitting!(commit);
  }

  #node(id: NodeId): ObservableNode | undefined {
    return this.#nodes().find((node) => node.id === id);
  }
}

/** For each hook of `Rule`, the checkers that implement it. */
type RulesByHook = { readonly [Moment in keyof Rule]-?: readonly Rule[] };

function groupRulesByHook(rules: readonly Rule[]): RulesByHook {
  const looking = (moment: keyof Rule) => rules.filter((rule) => rule[moment] !== undefined);
  return {
    onCycle: looking("onCycle"),
    onStepped: looking("onStepped"),
    onElected: looking("onElected"),
    onCommitting: looking("onCommitting"),
    onCommitted: looking("onCommitted"),
    onSent: looking("onSent"),
    onPosted: looking("onPosted"),
    onReleased: looking("onReleased"),
    onDelivered: looking("onDelivered"),
    onReceived: looking("onReceived"),
    onTold: looking("onTold"),
    onWriting: looking("onWriting"),
    onPersisting: looking("onPersisting"),
    onPersisted: looking("onPersisted"),
    onSnapshot: looking("onSnapshot"),
    onInstalled: looking("onInstalled"),
    onApplied: looking("onApplied"),
    onCarriedOut: looking("onCarriedOut"),
    onCrashed: looking("onCrashed"),
    onStarted: looking("onStarted"),
  };
}

function isSameStatus(a: NodeStatus, b: NodeStatus): boolean {
  return a.term === b.term && a.role === b.role && a.commitIndex === b.commitIndex &&
    a.appliedIndex === b.appliedIndex && a.lastIndex === b.lastIndex &&
    a.snapshotIndex === b.snapshotIndex && a.revision === b.revision;
}
