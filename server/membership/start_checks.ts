// Gathers the facts that a node needs around its start. removal_check.ts does so for as long as it
// runs, and core/identity/verdict.ts judges them.

import { judge, type ListedNode, type Verdict } from "@raftkv/core/internal";
import { hasName, type Member, type RaftTiming } from "@raftkv/core/raft";
import type { SecondStoreGuard } from "@raftkv/core/replica";
import { sleep } from "../host/clock.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import {
  askMembers,
  askRoster,
  type MembersClientOptions,
  rosterIn,
  UNTIL_LOOKED_UP,
} from "./members_client.ts";
import { LIST_ONLY_FOUNDS } from "./stop_errors.ts";

/** A node that has just begun to run. */
interface CheckingNode extends MembersClientOptions {
  readonly timing: RaftTiming;
  readonly onEvent: (event: NodeEvent) => void;
  readonly onVerdict: (verdict: Verdict) => void;
}

/**
 * Asks the listed members whether they have founded their cluster, if the node has run alone under
 * other settings. A silent member delays the verdict by 1.5 s, and by its lookup.
 */
export async function checkListedCluster(
  own: ListedNode,
  client: MembersClientOptions,
): Promise<Verdict> {
  const others = own.listed.members.filter(({ id }) => !hasName(own.nodeId, id));
  const surveys = await Promise.all((isInDoubt(own) ? others : []).map(async (member) => {
    const request = { ...client, ...UNTIL_LOOKED_UP, timeoutMs: LISTED_MS };
    return { member, answer: await askRoster(member.url, request) };
  }));
  return judge({ kind: "listed_cluster", own, surveys });
}

/**
 * Repeats that check for a minute: nodes that start together do not answer each other at first. Tells
 * a node that has run alone that its list adds no members. Rejects when the node stops.
 */
export async function watchListedCluster(own: () => ListedNode, node: CheckingNode): Promise<void> {
  if (!isInDoubt(own())) return;
  const problem = `The node is the only member of its cluster. ${LIST_ONLY_FOUNDS}`;
  node.onEvent({ kind: "list_ignored", problem });
  const { clock } = node.host;
  const untilMs = clock.nowMs() + WATCH_MS;
  while (clock.nowMs() < untilMs) {
    await sleep(clock, PAUSE_MS, node.signal);
    node.onVerdict(await checkListedCluster(own(), node));
  }
}

function isInDoubt(own: ListedNode): boolean {
  return judge({ kind: "listed_cluster", own, surveys: [] }).reason === "doubt";
}

/** Asks the listed members for their rosters, on behalf of the guard, while the node is empty. */
export function askWhileEmpty(guard: SecondStoreGuard, node: CheckingNode): void {
  const { host: { clock }, timing, signal, onVerdict } = node;
  const ask = async ({ id: member, url }: Member) => {
    const patience = {
      limitMs: timing.electionTimeoutMsMin,
      onTimeout: () => guard.onAnswer(member, null),
    };
    while (guard.membersToAsk.length > 0) {
      // Every release answers a stale read, also without a leader.
      const result = await askMembers(url, {
        ...node,
        ...UNTIL_LOOKED_UP,
        timeoutMs: ROSTER_MS,
        patience,
        isStale: true,
      });
      if (result.kind === "keeps_data") {
        const { clusterId } = result;
        onVerdict(judge({ kind: "kept_data", own: guard.roster, member, clusterId }));
      }
      guard.onAnswer(member, rosterIn(result));
      await sleep(clock, timing.electionTimeoutMsMin / 2, signal);
    }
  };
  // They reject when the node stops.
  void Promise.allSettled(guard.membersToAsk.map(ask));
}

const LISTED_MS = 500;
const ROSTER_MS = 4_000;
const PAUSE_MS = 1_000;

/** A node that appears at a listed address later has nothing to do with this start. */
const WATCH_MS = 60_000;
