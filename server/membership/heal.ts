// The start of a node with `--heal on` and an empty directory: it asks the listed members whether the
// cluster exists, and then replaces its former self.

import type { MemberJson } from "@raftkv/core/api";
import { areTwoClusters } from "@raftkv/core/identity/internal";
import { hasName, type Member } from "@raftkv/core/raft";
import { type EmptyNode, nextHealingStep, type Survey } from "@raftkv/core/replica";
import type { NodeConfig } from "../config/config.ts";
import { checkListedUrl, isListedUrl } from "./advertised_url.ts";
import {
  askToHeal,
  type Joined,
  JoinRefusedError,
  type JoinRequest,
  pauseAfter,
  problemReporter,
} from "./join.ts";
import {
  askMembers,
  type MembersClientOptions,
  type MembersResult,
  rosterIn,
} from "./members_client.ts";
import { RECOVER } from "./not_a_member_error.ts";

/** An empty node, and the members in its settings. */
export interface HealRequest
  extends Pick<JoinRequest, keyof MembersClientOptions | "run" | "onEvent"> {
  readonly node: EmptyNode;
  readonly config: NodeConfig;
  /** Returns the other members in its list, or else the old peers that have dialled it. */
  readonly others: () => readonly Member[];
}

/**
 * Waits until the cluster has added the node as a new member, or is known never to have met it.
 *
 * @returns Null if the node starts under the id in its settings
 * @throws {ConfigError} if neither the list nor the cluster has the node's URL for it
 * @throws {JoinRefusedError} if the cluster refuses to add it, or a listed member leads another cluster
 */
export async function healEmptyNode(request: HealRequest): Promise<Joined | null> {
  const { node, others, onEvent } = request;
  const report = problemReporter(onEvent);
  for (let round = 0;; round++) {
    const results = new Map<Member, MembersResult>();
    const surveys = await Promise.all(
      others().map(async (member): Promise<Survey> => {
        const result = await askMembers(member.url, {
          ...request,
          timeoutMs: REQUEST_MS,
          isStale: true,
        });
        results.set(member, result);
        return { member, answer: result.kind === "empty" ? "empty" : rosterIn(result) };
      }),
    );
    const step = nextHealingStep(node, surveys);
    if (step.kind === "first_start") {
      checkListedUrl(request.config, node.id);
      return null;
    }
    if (step.kind === "wait") checkNoOtherLeader(node, results);
    const outcome = step.kind === "wait"
      ? { url: step.member.url, problem: whyWaiting(results.get(step.member)!) }
      : await rejoin(request, { round, witnesses: step.witnesses, results });
    if (!("problem" in outcome)) return outcome;
    // Members that start together miss each other at first.
    if (round >= QUIET_ROUNDS) report(outcome.url, outcome.problem);
    await pauseAfter(round, request);
  }
}

/** Asks one of the witnesses that know a leader, in each round the next. */
async function rejoin(
  request: HealRequest,
  { round, witnesses, results }: {
    readonly round: number;
    readonly witnesses: readonly Member[];
    readonly results: ReadonlyMap<Member, MembersResult>;
  },
): Promise<Joined | { readonly url: string; readonly problem: string }> {
  const { id: name, url: own } = request.node;
  const led = witnesses.flatMap((member) => {
    const result = results.get(member);
    const knowsLeader = result?.kind === "responded" && result.response.leaderId !== null;
    return knowsLeader ? [{ url: member.url, members: result.response.members }] : [];
  });
  const asked = led[round % led.length];
  if (asked === undefined) return { url: witnesses[0]!.url, problem: NO_QUORUM };
  const { url, members } = asked;
  const isOwn = (each: MemberJson) => each.url === own && hasName(each.id, name);
  // Without the cluster's word, a member that has moved looks like a clone with an address of its own.
  if (!members.some(isOwn) && !isListedUrl(request.config, name)) {
    // A follower may not have heard of the move yet.
    const latest = await askMembers(url, { ...request, timeoutMs: REQUEST_MS });
    if (latest.kind !== "responded") return { url, problem: NO_QUORUM };
    if (!latest.response.members.some(isOwn)) checkListedUrl(request.config, name);
  }
  const joined = await askToHeal(url, { ...request, name, url: own });
  return typeof joined === "string" ? { url, problem: joined } : joined;
}

/**
 * Ends the wait of a node that no listed member knows, if one of them leads another cluster. A follower's
 * log may be behind, but a leader that does not know the node will not come to know it.
 */
function checkNoOtherLeader(
  node: EmptyNode,
  results: ReadonlyMap<Member, MembersResult>,
): void {
  for (const [{ url }, result] of results) {
    if (result.kind !== "responded" || !areTwoClusters(result.response, node)) continue;
    if (result.from === null || result.response.leaderId !== result.from) continue;
    throw new JoinRefusedError(`${url}: ${whyWaiting(result)}`);
  }
}

function whyWaiting(result: MembersResult): string {
  if (result.kind === "responded") {
    return `It belongs to cluster ${result.response.clusterId}, which does not know this node. ` +
      "To add the node to that cluster, start it with --join in place of --id and --cluster. If " +
      "not, compare --cluster of both";
  }
  const isDenied = result.kind === "refused" && result.error.code === "unauthenticated";
  if (isDenied) {
    return "It refuses this node, which needs the cluster secret and, with TLS, a certificate from " +
      `the cluster's CA: ${result.error.message}`;
  }
  const reason = result.kind === "refused" ? result.error.message : result.reason;
  return `It may have the cluster's data, so a new cluster needs its answer: ${reason}`;
}

const NO_QUORUM = "It has the cluster's data, but no majority. Start the members that have their " +
  `data. If a majority has lost it, stop that node and run ${RECOVER} on its directory; this ` +
  "node then joins by itself";

const REQUEST_MS = 2_000;
const QUIET_ROUNDS = 4;
