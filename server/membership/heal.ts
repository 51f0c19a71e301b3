// The start of a node with `--heal on` and an empty directory: it asks the listed members whether the
// cluster exists, and then replaces its former self.

import type { MemberJson } from "@raftkv/core/api";
import { judge } from "@raftkv/core/internal";
import { hasName, type Member } from "@raftkv/core/raft";
import type { EmptyNode, Survey } from "@raftkv/core/replica";
import type { NodeConfig } from "../config/config.ts";
import { checkListedUrl, isListedUrl } from "./listed_cluster.ts";
import { askToHeal, type Joined, type JoinRequest, pauseAfter, problemReporter } from "./join.ts";
import {
  askMembers,
  type MembersClientOptions,
  type MembersResult,
  rosterIn,
} from "./members_client.ts";
import { explainOtherCluster, RECOVER, throwIfStopped } from "./stop_errors.ts";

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
    const verdict = judge({ kind: "survey", own: node, surveys, leaders: leadersAmong(results) });
    throwIfStopped(verdict, node.id);
    if (verdict.action === "continue") {
      checkListedUrl(request.config, node.id);
      return null;
    }
    const step = verdict.reason;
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

function leadersAmong(results: ReadonlyMap<Member, MembersResult>) {
  return [...results].flatMap(([{ url }, result]) =>
    result.kind === "responded" && result.from !== null && result.response.leaderId === result.from
      ? { url, clusterId: result.response.clusterId }
      : []
  );
}

function whyWaiting(result: MembersResult): string {
  if (result.kind === "responded") return explainOtherCluster(result.response);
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
