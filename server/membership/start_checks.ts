// The identity checks that a node makes at and shortly after its start. removal_check.ts has those
// that run for its whole life, and core/identity/stop_decision.ts decides on the results.

import {
  decideWhetherNodeMustStop,
  type IdentityDecision,
  type NodeWithClusterSetting,
  type SecondStoreGuard,
} from "@raftkv/core/replica";
import { hasName, type Member, type RaftTiming } from "@raftkv/core/raft";
import { sleep } from "../host/clock.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import {
  askLocalMemberList,
  memberListWithSenderOf,
  type MembersClientOptions,
  sendMembersRequest,
  UNLIMITED_DNS_WAIT_OPTION,
} from "./members_client.ts";
import { joinInsteadOfBootstrapAdvice } from "./stop_errors.ts";

/** A node that has just begun to run. */
interface StartCheckOptions extends MembersClientOptions {
  readonly timing: RaftTiming;
  readonly onEvent: (event: NodeEvent) => void;
  readonly onIdentityDecision: (verdict: IdentityDecision) => void;
}

/**
 * If the node is the only member of its cluster but `--cluster` lists a different one, asks the
 * listed members whether they have bootstrapped that cluster. A restored or recovered store is
 * exempt. A member that does not respond delays the decision by 1.5 s, plus its DNS lookup.
 */
export async function checkSoleMemberAgainstList(
  own: NodeWithClusterSetting,
  client: MembersClientOptions,
): Promise<IdentityDecision> {
  const others = own.listed.members.filter(({ id }) => !hasName(own.nodeId, id));
  const surveys = await Promise.all(
    (mustAskListedMembers(own) ? others : []).map(async (member) => {
      const request = {
        ...client,
        ...UNLIMITED_DNS_WAIT_OPTION,
        timeoutMs: LISTED_CLUSTER_TIMEOUT_MS,
      };
      return { member, answer: await askLocalMemberList(member.url, request) };
    }),
  );
  return decideWhetherNodeMustStop({ kind: "listed_cluster", own, surveys });
}

/**
 * If the node is the only member of its cluster but `--cluster` lists a different one, repeats
 * `checkSoleMemberAgainstList` for a minute, since nodes that start together do not respond to each other at
 * first. It also warns that `--cluster` adds no members to a node that has run alone. Rejects when
 * the node stops.
 */
export async function recheckSoleMemberAgainstList(
  own: () => NodeWithClusterSetting,
  node: StartCheckOptions,
): Promise<void> {
  if (!mustAskListedMembers(own())) return;
  const advice = joinInsteadOfBootstrapAdvice(node.config.names);
  const problem = `The node is the only member of its cluster. ${advice}`;
  node.onEvent({ kind: "list_ignored", problem });
  const { clock } = node.host;
  const untilMs = clock.nowMs() + LISTED_CLUSTER_WATCH_MS;
  while (clock.nowMs() < untilMs) {
    await sleep(clock, LISTED_CLUSTER_RECHECK_MS, node.signal);
    node.onIdentityDecision(await checkSoleMemberAgainstList(own(), node));
  }
}

function mustAskListedMembers(own: NodeWithClusterSetting): boolean {
  return decideWhetherNodeMustStop({ kind: "listed_cluster", own, surveys: [] }).reason ===
    "needs_confirmation";
}

/**
 * While the node is empty, repeatedly asks the listed members for their member lists, and passes
 * those to the guard.
 */
export function pollMembersWhileEmpty(guard: SecondStoreGuard, node: StartCheckOptions): void {
  const { host: { clock }, timing, signal, onIdentityDecision } = node;
  const ask = async ({ id: member, url }: Member) => {
    while (guard.membersToAsk.length > 0) {
      // A member serves a stale read, even without a leader.
      const result = await sendMembersRequest(url, {
        ...node,
        ...UNLIMITED_DNS_WAIT_OPTION,
        timeoutMs: MEMBER_LIST_TIMEOUT_MS,
        isStale: true,
      });
      if (result.kind === "keeps_data") {
        const { clusterId } = result;
        onIdentityDecision(
          decideWhetherNodeMustStop({
            kind: "member_cannot_start",
            own: guard.roster,
            member,
            clusterId,
          }),
        );
      }
      const answer = memberListWithSenderOf(result);
      if (answer !== null) guard.onAnswer(member, answer);
      await sleep(clock, timing.electionTimeoutMsMin / 2, signal);
    }
  };
  // These promises reject only when the node stops.
  void Promise.allSettled(guard.membersToAsk.map(ask));
}

const LISTED_CLUSTER_TIMEOUT_MS = 500;
const MEMBER_LIST_TIMEOUT_MS = 4_000;
const LISTED_CLUSTER_RECHECK_MS = 1_000;

/**
 * How long `recheckSoleMemberAgainstList` keeps checking. A node that appears at a listed address later has
 * nothing to do with this start.
 */
const LISTED_CLUSTER_WATCH_MS = 60_000;
