/**
 * The start of a node with `--heal on` and an empty directory: it asks the listed members whether the
 * cluster exists, and then replaces its former self.
 *
 * @module
 */

import type { Member } from "@raftkv/core/raft";
import { type EmptyNode, nextHealingStep, type Survey } from "@raftkv/core/replica";
import { askToHeal, type Joined, type JoinRequest, pauseAfter } from "./join.ts";
import {
  askMembers,
  type MembersClientOptions,
  type MembersResult,
  rosterIn,
} from "./members_client.ts";
import { RECOVER } from "./not_a_member_error.ts";

/** An empty node, and the members in its settings. */
export interface HealRequest extends Pick<JoinRequest, keyof MembersClientOptions | "onEvent"> {
  readonly node: EmptyNode;
  /** The other members in its list. */
  readonly others: readonly Member[];
}

/**
 * Waits until the cluster has added the node as a new member, or is known never to have met it.
 *
 * @returns Null if the node starts under the id in its settings
 * @throws {JoinRefusedError} if the cluster refuses to add it
 */
export async function healEmptyNode(request: HealRequest): Promise<Joined | null> {
  const { node, others, onEvent } = request;
  let reported = "";
  for (let round = 0;; round++) {
    const results = new Map<Member, MembersResult>();
    const surveys = await Promise.all(others.map(async (member): Promise<Survey> => {
      const result = await askMembers(member.url, {
        ...request,
        timeoutMs: REQUEST_MS,
        isStale: true,
      });
      results.set(member, result);
      return { member, answer: result.kind === "empty" ? "empty" : rosterIn(result) };
    }));
    const step = nextHealingStep(node, surveys);
    if (step.kind === "first_start") return null;
    const outcome = step.kind === "wait"
      ? { url: step.member.url, problem: whyWaiting(results.get(step.member)!) }
      : await rejoin(request, step.witnesses.map((member) => [member, results.get(member)!]));
    if (!("problem" in outcome)) return outcome;
    // Members that start together miss each other at first.
    if (round >= QUIET_ROUNDS && outcome.problem !== reported) {
      onEvent({ kind: "joining", ...outcome });
      reported = outcome.problem;
    }
    await pauseAfter(round, request);
  }
}

/** Asks the first witness that knows a leader. */
async function rejoin(
  request: HealRequest,
  witnesses: readonly (readonly [Member, MembersResult])[],
): Promise<Joined | { readonly url: string; readonly problem: string }> {
  const { id: name, url: own } = request.node;
  const [{ url } = witnesses[0]![0], led] =
    witnesses.find(([, result]) => result.kind === "answered" && result.answer.leaderId !== null) ??
      [];
  if (led === undefined) return { url, problem: NO_QUORUM };
  const joined = await askToHeal(url, { ...request, name, url: own });
  return typeof joined === "string" ? { url, problem: joined } : joined;
}

function whyWaiting(result: MembersResult): string {
  if (result.kind === "answered") {
    return `It belongs to cluster ${result.answer.clusterId}, which does not know this node: ` +
      "Compare --cluster of both";
  }
  const reason = result.kind === "refused" ? result.error.message : result.reason;
  return `It may have the cluster's data, so a new cluster needs its answer: ${reason}`;
}

const NO_QUORUM = "It has the cluster's data, but no majority. Start the members that have their " +
  `data. If a majority has lost it, stop that node and run ${RECOVER} on its directory; this ` +
  "node then joins by itself";

const REQUEST_MS = 2_000;
const QUIET_ROUNDS = 4;
