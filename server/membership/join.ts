// Joins a cluster: a new node asks any member to add it and gets its id from the cluster. An empty
// node with `--heal on` first asks the listed members whether the cluster exists, and then replaces
// the member that it was before it lost its data.

import { backoffDelayMs } from "@raftkv/core/backoff";
import type { MemberJson, MembersAnswer } from "@raftkv/core/api";
import {
  decideWhetherNodeMustStop,
  type EmptyNode,
  type OwnMembership,
  type QuorumConfirmedMemberList,
  type Survey,
} from "@raftkv/core/replica";
import {
  configurationOf,
  type DurableState,
  hasName,
  isStateLost,
  type Member,
  type NodeId,
  recoveredCorruptEntries,
} from "@raftkv/core/raft";
import { DNS_LOOKUP_MS_MAX } from "@raftkv/transport";
import type { NodeConfig } from "../config/config.ts";
import { isDialable } from "../config/cluster_list.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import { alsoJoiningProblem, JoinReporter, ownUrlProblem } from "./join_reporter.ts";
import { checkOwnUrlMatchesList, isOwnUrlConsistentWithList } from "./listed_cluster.ts";
import {
  memberListWithSenderOf,
  type MembersClientOptions,
  type MembersResult,
  sendMembersRequest,
} from "./members_client.ts";
import {
  explainListedMemberOfOtherCluster,
  JoinRefusedError,
  MEMBER_TO_RECOVER_ADVICE,
  RECOVER_COMMAND_LINE,
  throwIfDecidedToStop,
} from "./stop_errors.ts";
import { sleep } from "../host/clock.ts";
import type { SettingNames } from "../config/setting_names.ts";

/** A node that asks to become a member. */
interface JoiningProcessOptions extends MembersClientOptions {
  /**
   * The random id of the node's process. Until the node runs, its HTTP port returns the id in a
   * header, so that others can tell which process a URL leads to.
   */
  readonly run: string;
  readonly onEvent: (event: NodeEvent) => void;
}

/** A request to join. */
interface JoinRequest extends JoiningProcessOptions {
  /** URLs of members to ask; one that responds is enough. */
  readonly urls: readonly string[];
  /** The URL under which others will reach the node. */
  readonly url: string;
  /** The member that the node replaces, or null. */
  readonly replaces: NodeId | null;
  /**
   * Whether the node also replaces a member at its own URL, whose directory is assumed lost
   * (`--heal on`).
   */
  readonly heals?: boolean;
}

/** The ids and members that a node receives when the cluster has added it. */
export interface JoinResult {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** All members, this node among them. */
  readonly members: readonly Member[];
}

/**
 * Asks the cluster to add this node as a learner, and retries until it is added or refused for good.
 * An interrupted attempt can be repeated: the node takes over a learner at its URL that no node has
 * used yet.
 *
 * @throws {JoinRefusedError} if the cluster refuses to add it
 */
export async function joinCluster(request: JoinRequest): Promise<JoinResult> {
  const { replaces, url: own, config: { names } } = request;
  let hasProbed = false;
  return await retryAcrossUrls(request, async (url) => {
    const result = await sendMembersRequest(url, { ...request, timeoutMs: REQUEST_TIMEOUT_MS });
    if (result.kind === "refused" && result.run !== undefined) {
      return result.run === request.run ? ownUrlProblem(names) : alsoJoiningProblem(names);
    }
    if (result.kind !== "responded") return retryableProblemOrThrow(result, names);
    const { response, list } = result;
    const hidden = response.members.find((member) => !isDialable(member.url));
    if (hidden !== undefined) return undialableMemberProblem(hidden, names);
    if (!hasProbed) await warnOfUnreachable(list, request);
    hasProbed = true;
    const isLost = response.members.some((member) =>
      member.url === own && member.incarnation !== undefined && member.id !== replaces
    );
    if (isLost && request.heals === true) return await askToReplaceLostMember(url, request);
    const member = unusedLearnerOrThrowIfUrlTaken(request, response);
    if (member !== null) {
      // An uncommitted change can still be undone, and with it the node's id.
      return response.committed
        ? toJoinResult(member, list)
        : "A membership change is not committed yet";
    }
    const body = replaces === null
      ? { add: [{ url: own }] }
      : { replace: [{ id: replaces, url: own }] };
    const change = await sendMembersRequest(url, {
      ...request,
      timeoutMs: REQUEST_TIMEOUT_MS,
      body,
    });
    if (change.kind === "refused" && change.error.code === "member_not_found") {
      throw new JoinRefusedError(
        `There is no member ${replaces} to replace: correct ${
          names.of("replaces")
        }, or leave it out to add this node`,
      );
    }
    if (change.kind !== "responded") return retryableProblemOrThrow(change, names);
    const added = unusedLearnerOrThrowIfUrlTaken(request, change.response);
    return added === null ? REMOVED_AFTER_JOIN_PROBLEM : toJoinResult(added, change.list);
  });
}

/**
 * The arguments of `healEmptyNodeUnlessNew`: a node with an empty data directory, and the members that it
 * can ask.
 */
interface HealRequest extends JoiningProcessOptions {
  readonly node: EmptyNode;
  readonly config: NodeConfig;
  /**
   * Returns the other members in the node's `--cluster` list, or else the former peers that have
   * dialed it.
   */
  readonly others: () => readonly Member[];
}

/**
 * Decides how a node with an empty directory and `--heal on` starts. Waits until the cluster has
 * added the node as a new member, or until it is clear that no member has seen the node before.
 *
 * @returns Null if the node starts under the id in its settings
 * @throws {ConfigError} if neither the list nor the cluster has the node's URL for it
 * @throws {JoinRefusedError} if the cluster refuses to add it, or a listed member leads another cluster
 */
export async function healEmptyNodeUnlessNew(request: HealRequest): Promise<JoinResult | null> {
  const { node, others, config: { names } } = request;
  const reporter = new JoinReporter(request);
  for (let round = 0;; round++) {
    const results = new Map<Member, MembersResult>();
    const surveys = await Promise.all(
      others().map(async (member): Promise<Survey> => {
        const result = await sendMembersRequest(member.url, {
          ...request,
          timeoutMs: HEAL_POLL_TIMEOUT_MS,
          isStale: true,
        });
        results.set(member, result);
        return {
          member,
          answer: result.kind === "empty" ? "empty" : memberListWithSenderOf(result),
        };
      }),
    );
    const verdict = decideWhetherNodeMustStop({
      kind: "survey",
      own: node,
      surveys,
      leaders: leadersAmong(results),
    });
    throwIfDecidedToStop(verdict, { id: node.id, names });
    if (verdict.action === "continue") {
      checkOwnUrlMatchesList(request.config, node.id);
      return null;
    }
    const step = verdict.reason;
    const outcome = step.kind === "wait"
      ? problemsBlockingBootstrap(step.member, { results, names })
      : await rejoinUnderNewId(request, { round, witnesses: step.witnesses, results });
    if ("nodeId" in outcome) return outcome;
    // Members that start together miss each other at first.
    if (round >= HEAL_ROUNDS_BEFORE_REPORTING) {
      for (const { url, problem } of [outcome].flat()) reporter.onFailedAttempt(url, problem);
    }
    reporter.onFailedRound();
    await backOffAfterRound(round, request);
  }
}

/**
 * Returns the problem of each member that keeps a new cluster from being bootstrapped: those that
 * did not respond, and `blocking`. `blocking` comes last, so that `/health` names it.
 */
function problemsBlockingBootstrap(
  blocking: Member,
  { results, names }: {
    readonly results: ReadonlyMap<Member, MembersResult>;
    readonly names: SettingNames;
  },
) {
  const silent = [...results.keys()]
    .filter((member) => member !== blocking && results.get(member)!.kind === "silent");
  return [...silent, blocking]
    .map((member) => ({
      url: member.url,
      problem: explainBootstrapWait(results.get(member)!, names),
    }));
}

/**
 * Asks a member that has the cluster's data and knows a leader to add this node under a new id.
 * Each round tries the next such member.
 */
async function rejoinUnderNewId(
  request: HealRequest,
  { round, witnesses, results }: {
    readonly round: number;
    readonly witnesses: readonly Member[];
    readonly results: ReadonlyMap<Member, MembersResult>;
  },
): Promise<JoinResult | { readonly url: string; readonly problem: string }> {
  const { id: name, url: own } = request.node;
  const led = witnesses.flatMap((member) => {
    const result = results.get(member);
    const knowsLeader = result?.kind === "responded" && result.response.leaderId !== null;
    return knowsLeader ? [{ url: member.url, members: result.response.members }] : [];
  });
  const asked = led[round % led.length];
  if (asked === undefined) return { url: witnesses[0]!.url, problem: NO_QUORUM_ADVICE };
  const { url, members } = asked;
  const isOwn = (each: MemberJson) => each.url === own && hasName(each.id, name);
  // The node's URL differs from that in its list. Unless the cluster confirms that the member has
  // moved, the node may be a clone with an address of its own.
  if (!members.some(isOwn) && !isOwnUrlConsistentWithList(request.config, name)) {
    // A follower may not have heard of the move yet.
    const latest = await sendMembersRequest(url, { ...request, timeoutMs: HEAL_POLL_TIMEOUT_MS });
    if (latest.kind !== "responded") return { url, problem: NO_QUORUM_ADVICE };
    if (!latest.response.members.some(isOwn)) checkOwnUrlMatchesList(request.config, name);
  }
  const joined = await askToReplaceLostMember(url, { ...request, name, url: own });
  return typeof joined === "string" ? { url, problem: joined } : joined;
}

function leadersAmong(results: ReadonlyMap<Member, MembersResult>) {
  return [...results].flatMap(([{ url }, result]) =>
    result.kind === "responded" && result.from !== null && result.response.leaderId === result.from
      ? { url, clusterId: result.response.clusterId }
      : []
  );
}

function explainBootstrapWait(result: MembersResult, names: SettingNames): string {
  if (result.kind === "responded") return explainListedMemberOfOtherCluster(result.response, names);
  const isDenied = result.kind === "refused" && result.error.code === "unauthenticated";
  if (isDenied) return `That member refuses this node, which ${credentialsAdvice(names)}`;
  const reason = result.kind === "refused" ? result.error.message : result.reason;
  return "It may have the cluster's data, so no new cluster is bootstrapped until it responds: " +
    reason;
}

/**
 * Asks a member to add this node in place of the member that it was before it lost its data. Each
 * such request gives the node a new id.
 *
 * @returns The problem, as a text, if the node should ask again
 * @throws {JoinRefusedError} if the cluster refuses to add it
 */
async function askToReplaceLostMember(
  memberUrl: string,
  request: JoiningProcessOptions & { readonly url: string; readonly name?: string },
): Promise<JoinResult | string> {
  const { url, name, run } = request;
  const heal = name === undefined ? { url, run } : { url, name, run };
  // Allow extra time: the member resolves this node's host name, and checks that its URL leads to
  // this process.
  const asking = { ...request, timeoutMs: REQUEST_TIMEOUT_MS + DNS_LOOKUP_MS_MAX };
  const result = await sendMembersRequest(memberUrl, { ...asking, body: { heal } });
  if (result.kind === "refused" && result.error.code === "voters_unreachable") {
    return result.error.message;
  }
  if (result.kind !== "responded") return retryableProblemOrThrow(result, request.config.names);
  const added = unusedLearnerAtUrl(url, result.response);
  return added === undefined ? REMOVED_AFTER_JOIN_PROBLEM : toJoinResult(added, result.list);
}

/**
 * Fetches the cluster's members for a node that has been added, but whose log lists no members yet.
 * Returns an empty list if no leader confirms them. The node must start anyway, since an election
 * may need its vote.
 *
 * @throws {NotAMemberError} if the cluster has removed the node since
 * @throws {JoinRefusedError} if a node refuses the request for good, as for a wrong secret
 */
export async function fetchMembersAndCheckIdentity(
  { recovered, ...node }: Pick<OwnMembership, "clusterId" | "self"> & { recovered: DurableState },
  request: Pick<JoinRequest, "urls" | keyof MembersClientOptions | "onEvent">,
): Promise<readonly Member[]> {
  const { urls, onEvent, config: { names } } = request;
  const { clusterId, self } = node;
  const hasCorruption = isStateLost(recovered) ||
    recoveredCorruptEntries(recovered).length > 0;
  const configuration = configurationOf([]);
  const own = { ...node, hasCorruption, storeId: null, revision: null, configuration, index: 0 };
  const results = await Promise.all(urls.map(async (url) => {
    return {
      url,
      result: await sendMembersRequest(url, { ...request, timeoutMs: FIND_MEMBERS_TIMEOUT_MS }),
    };
  }));
  for (const { url, result } of results) {
    if (result.kind !== "responded") {
      onEvent({ kind: "joining", url, problem: retryableProblemOrThrow(result, names) });
      continue;
    }
    const { list } = result;
    const verdict = decideWhetherNodeMustStop({ kind: "member_list_at_start", own, list });
    throwIfDecidedToStop(verdict, { id: self.id as NodeId, names });
    if (verdict.reason === "member") return list.members;
    if (verdict.reason === "other_store") {
      const problem =
        `That node belongs to cluster ${list.clusterId}, but this node's data directory to ${clusterId}`;
      onEvent({ kind: "joining", url, problem });
      // Warn at once, since there is no later attempt that could.
      onEvent({ kind: "join_stalled", url, problem });
    }
  }
  return [];
}

/**
 * Calls `attempt` with each URL in turn, round after round, until one succeeds. An attempt fails by
 * returning a string that describes the problem.
 */
async function retryAcrossUrls<T>(
  request: JoinRequest,
  attempt: (url: string) => Promise<T | string>,
): Promise<T> {
  const reporter = new JoinReporter(request);
  for (let round = 0;; round++) {
    for (const url of request.urls) {
      const result = await attempt(url);
      if (typeof result !== "string") return result;
      reporter.onFailedAttempt(url, result);
    }
    reporter.onFailedRound();
    await backOffAfterRound(round, request);
  }
}

/** Waits longer after each round of attempts. Rejects with the reason of the signal. */
async function backOffAfterRound(
  round: number,
  { host, signal }: MembersClientOptions,
): Promise<void> {
  await sleep(host.clock, backoffDelayMs(RETRY_BACKOFF, round), signal);
}

/**
 * Warns about members that cannot be reached at their URLs. The leader dials a new node, so the
 * node would otherwise notice a wrong URL of the leader only at its next start.
 */
async function warnOfUnreachable(
  { members }: QuorumConfirmedMemberList,
  request: JoinRequest,
): Promise<void> {
  const others = members.filter(({ id, url, incarnation }) =>
    incarnation !== undefined && id !== request.replaces && url !== request.url
  );
  await Promise.all(others.map(async ({ id, url }) => {
    const result = await sendMembersRequest(url, {
      ...request,
      timeoutMs: FIND_MEMBERS_TIMEOUT_MS,
      isStale: true,
    });
    if ("from" in result && (result.from ?? id) === id) return;
    const cause = "from" in result ? `${result.from} responds there` : result.reason;
    const reason = `Its advertised URL ${url} does not lead to it from here (${cause}). ` +
      `If it is running, check its ${request.config.names.of("advertise")} and the firewall`;
    request.onEvent({ kind: "peer_unreachable", peer: id, reason });
  }));
}

/**
 * Returns the message for a member whose URL has an address that is only good for listening, such
 * as 0.0.0.0.
 */
function undialableMemberProblem({ id, url }: MemberJson, names: SettingNames): string {
  return `Others cannot connect to member ${id} at ${url}: start it with ` +
    `${names.of("advertise")} and a URL that they can use`;
}

/**
 * Returns the learner at the node's URL that no node has used yet, or null if there is none. Taking
 * it over is safe: a learner without a recorded incarnation has never voted or acknowledged an
 * entry.
 *
 * @throws {JoinRefusedError} if the URL is that of a member with data
 */
function unusedLearnerOrThrowIfUrlTaken(
  { url, replaces, config: { names } }: JoinRequest,
  response: MembersAnswer,
): MemberJson | null {
  const unused = unusedLearnerAtUrl(url, response);
  if (unused !== undefined) return unused;
  const other = response.members.find((member) => member.url === url && member.id !== replaces);
  if (other === undefined) return null;
  throw new JoinRefusedError(
    `${url} is the URL of member ${other.id}, whose data is not in this directory: start it on its ` +
      `data or, if the data is lost, start this node with ${names.of("replaces", other.id)}`,
  );
}

function unusedLearnerAtUrl(url: string, { members }: MembersAnswer): MemberJson | undefined {
  return members.find((member) =>
    member.url === url && member.incarnation === undefined &&
    (member.role === "learner" || member.role === "candidate")
  );
}

function toJoinResult(
  { id }: MemberJson,
  { clusterId, members }: QuorumConfirmedMemberList,
): JoinResult {
  return { clusterId, nodeId: id as NodeId, members };
}

/**
 * Describes a failed attempt that is worth retrying.
 *
 * @throws {JoinRefusedError} if a retry would fail too
 */
function retryableProblemOrThrow(
  result: Exclude<MembersResult, { kind: "responded" }>,
  names: SettingNames,
): string {
  if (result.kind !== "refused") return result.reason;
  const { code, message, retryable } = result.error;
  // An earlier attempt of this node may have been added: the next request shows that.
  if (retryable || code === "already_member" || code === "configuration_changed") return message;
  const isDenied = code === "unauthenticated" || code === "permission_denied";
  throw new JoinRefusedError(isDenied ? `A joining node ${credentialsAdvice(names)}` : message);
}

/**
 * Shown instead of the member's own error message. That one speaks of a token, since a node sends
 * the cluster secret as a token.
 */
function credentialsAdvice(names: SettingNames): string {
  return "needs the cluster secret and, with TLS, a certificate from the cluster's CA: Check that it " +
    `has the same secret as the members (${names.of("secret")} or ${names.of("secret-file")})`;
}

const NO_QUORUM_ADVICE =
  "It has the cluster's data, but cannot reach a majority. Start the members that " +
  `have their data. If a majority has lost its data, stop that node and run ${RECOVER_COMMAND_LINE} on its ` +
  `directory; this node then joins automatically. ${MEMBER_TO_RECOVER_ADVICE}`;
const REMOVED_AFTER_JOIN_PROBLEM =
  "The cluster added this node as a member, but has already removed it again";

const REQUEST_TIMEOUT_MS = 5_000;
const HEAL_POLL_TIMEOUT_MS = 2_000;
const FIND_MEMBERS_TIMEOUT_MS = 500;
const HEAL_ROUNDS_BEFORE_REPORTING = 4;
const RETRY_BACKOFF = { delayMsBase: 100, delayMsMax: 2_000 };
