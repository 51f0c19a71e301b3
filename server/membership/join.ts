// Joins a cluster: a new node asks any member to add it and gets its id from the cluster. An empty
// node with `--heal on` first asks the listed members whether the cluster exists, and then replaces its
// former self.

import type { MemberJson, MembersAnswer } from "@raftkv/core/api";
import {
  judge,
  type MemberList,
  type OwnMembership,
  recoveredEntries,
} from "@raftkv/core/internal";
import {
  configurationOf,
  type DurableState,
  hasName,
  isCorrupt,
  isStateLost,
  type Member,
  type NodeId,
} from "@raftkv/core/raft";
import type { EmptyNode, Survey } from "@raftkv/core/replica";
import { LOOKUP_MS_MAX } from "@raftkv/transport/internal";
import type { NodeConfig } from "../config/config.ts";
import { isDialable } from "../config/cluster_list.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import { JoinReporter, OWN_URL, WAITS_TOO } from "./join_reporter.ts";
import { checkListedUrl, isListedUrl } from "./listed_cluster.ts";
import {
  askMembers,
  type MembersClientOptions,
  type MembersResult,
  rosterIn,
} from "./members_client.ts";
import {
  explainOtherCluster,
  JoinRefusedError,
  RECOVER,
  RECOVERY_RULE,
  throwIfStopped,
} from "./stop_errors.ts";
import { sleep } from "../host/clock.ts";

/** A node that asks to become a member. */
interface JoiningNode extends MembersClientOptions {
  /** The random id of its process, which its port shows. */
  readonly run: string;
  readonly onEvent: (event: NodeEvent) => void;
}

/** A request to join. */
export interface JoinRequest extends JoiningNode {
  /** URLs of members to ask; one that answers is enough. */
  readonly urls: readonly string[];
  /** The URL under which others will reach the node. */
  readonly url: string;
  /** The member that the node replaces, or null. */
  readonly replaces: NodeId | null;
  /** Whether it also replaces a member at its own URL, whose directory is lost. */
  readonly heals?: boolean;
}

/** The cluster's response to a node that it has added. */
export interface Joined {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** All members, this node among them. */
  readonly members: readonly Member[];
}

/**
 * Has the cluster add this node as a learner, and retries until a member answers. An interrupted attempt
 * can be repeated: the node takes over an unused membership at its URL.
 *
 * @throws {JoinRefusedError} if the cluster refuses to add it
 */
export async function joinCluster(request: JoinRequest): Promise<Joined> {
  const { replaces, url: own } = request;
  let hasProbed = false;
  return await retry(request, async (url) => {
    const result = await askMembers(url, { ...request, timeoutMs: REQUEST_MS });
    if (result.kind === "refused" && result.run !== undefined) {
      return result.run === request.run ? OWN_URL : WAITS_TOO;
    }
    if (result.kind !== "responded") return problemOf(result);
    const { response, list } = result;
    const hidden = response.members.find((member) => !isDialable(member.url));
    if (hidden !== undefined) return hiddenProblem(hidden);
    if (!hasProbed) await warnOfUnreachable(list, request);
    hasProbed = true;
    const isLost = response.members.some((member) =>
      member.url === own && member.incarnation !== undefined && member.id !== replaces
    );
    if (isLost && request.heals === true) return await askToHeal(url, request);
    const member = ownMember(request, response);
    if (member !== null) {
      // An uncommitted change can still be undone, and with it the node's id.
      return response.committed
        ? joinedAs(member, list)
        : "A membership change is not committed yet";
    }
    const body = replaces === null
      ? { add: [{ url: own }] }
      : { replace: [{ id: replaces, url: own }] };
    const change = await askMembers(url, { ...request, timeoutMs: REQUEST_MS, body });
    if (change.kind === "refused" && change.error.code === "member_not_found") {
      throw new JoinRefusedError(
        `There is no member ${replaces} to replace: correct --replaces, or leave it out to add this node`,
      );
    }
    if (change.kind !== "responded") return problemOf(change);
    const added = ownMember(request, change.response);
    return added === null ? REMOVED_AGAIN : joinedAs(added, change.list);
  });
}

/** An empty node, and the members in its settings. */
export interface HealRequest extends JoiningNode {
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
  const { node, others } = request;
  const reporter = new JoinReporter(request);
  for (let round = 0;; round++) {
    const results = new Map<Member, MembersResult>();
    const surveys = await Promise.all(
      others().map(async (member): Promise<Survey> => {
        const result = await askMembers(member.url, {
          ...request,
          timeoutMs: SURVEY_MS,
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
      ? awaitedMembers(step.member, results)
      : await rejoin(request, { round, witnesses: step.witnesses, results });
    if ("nodeId" in outcome) return outcome;
    // Members that start together miss each other at first.
    if (round >= QUIET_ROUNDS) {
      for (const { url, problem } of [outcome].flat()) reporter.onFailedAttempt(url, problem);
    }
    reporter.onFailedRound();
    await pauseAfter(round, request);
  }
}

/**
 * Returns the problem of each member that a new cluster waits for: those that are silent, and `blocking`.
 * That one comes last, so that `/health` names it.
 */
function awaitedMembers(blocking: Member, results: ReadonlyMap<Member, MembersResult>) {
  const silent = [...results.keys()]
    .filter((member) => member !== blocking && results.get(member)!.kind === "silent");
  return [...silent, blocking]
    .map((member) => ({ url: member.url, problem: whyWaiting(results.get(member)!) }));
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
    const latest = await askMembers(url, { ...request, timeoutMs: SURVEY_MS });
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
  if (isDenied) return `That member refuses this node, which ${NEEDS_CREDENTIALS}`;
  const reason = result.kind === "refused" ? result.error.message : result.reason;
  return `It may have the cluster's data, so no new cluster is bootstrapped until it responds: ${reason}`;
}

/**
 * Asks a member to put this node in the place of its former self. Each request gives it another id.
 *
 * @returns The problem, as a text, if the node should ask again
 * @throws {JoinRefusedError} if the cluster refuses to add it
 */
async function askToHeal(
  memberUrl: string,
  request: JoiningNode & { readonly url: string; readonly name?: string },
): Promise<Joined | string> {
  const { url, name, run } = request;
  const heal = name === undefined ? { url } : { url, name };
  // The member looks this node up, and meets it at its URL.
  const asking = { ...request, timeoutMs: REQUEST_MS + LOOKUP_MS_MAX };
  let result = await askMembers(memberUrl, { ...asking, body: { heal: { ...heal, run } } });
  // An earlier release does not know the field.
  if (result.kind === "refused" && result.error.code === "invalid_body") {
    result = await askMembers(memberUrl, { ...asking, body: { heal } });
  }
  if (result.kind === "refused" && result.error.code === "invalid_body") {
    return `That member's release may be too old for --heal: ${result.error.message}`;
  }
  if (result.kind === "refused" && result.error.code === "voters_unreachable") {
    return result.error.message;
  }
  if (result.kind !== "responded") return problemOf(result);
  const added = unusedMemberAt(url, result.response);
  return added === undefined ? REMOVED_AGAIN : joinedAs(added, result.list);
}

/**
 * Returns the members of the cluster to a node that was added and whose log names none, or
 * none if no leader confirms them. The node must start all the same: an election may need its vote.
 *
 * @throws {NotAMemberError} if the cluster has removed the node since
 */
export async function findMembers(
  { recovered, ...node }: Pick<OwnMembership, "clusterId" | "self"> & { recovered: DurableState },
  request: Pick<JoinRequest, "urls" | keyof MembersClientOptions | "onEvent">,
): Promise<readonly Member[]> {
  const { urls, onEvent } = request;
  const { clusterId, self } = node;
  const isDamaged = isStateLost(recovered) || recoveredEntries(recovered).some(isCorrupt);
  const configuration = configurationOf([]);
  const own = { ...node, isDamaged, storeId: null, revision: null, configuration, index: 0 };
  const results = await Promise.all(urls.map(async (url) => {
    return { url, result: await askMembers(url, { ...request, timeoutMs: FIND_MS }) };
  }));
  for (const { url, result } of results) {
    if (result.kind !== "responded") {
      onEvent({ kind: "joining", url, problem: problemOf(result) });
      continue;
    }
    const { list } = result;
    const verdict = judge({ kind: "first_list", own, list });
    throwIfStopped(verdict, self.id as NodeId);
    if (verdict.reason === "member") return list.members;
    if (verdict.reason === "other_store") {
      const problem =
        `That node belongs to cluster ${list.clusterId}, but this node's data directory to ${clusterId}`;
      onEvent({ kind: "joining", url, problem });
      // No later attempt could report it.
      onEvent({ kind: "join_stalled", url, problem });
    }
  }
  return [];
}

/** Tries one URL after the other until an attempt returns no text, which names a problem. */
async function retry<T>(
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
    await pauseAfter(round, request);
  }
}

/** Waits longer after each round of attempts. Rejects with the reason of the signal. */
async function pauseAfter(round: number, { host, signal }: MembersClientOptions): Promise<void> {
  await sleep(host.clock, Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN * 2 ** round), signal);
}

/**
 * Warns of the members whose URLs do not lead to them. A leader dials the new node, so a wrong URL of its
 * own would show only at its next start.
 */
async function warnOfUnreachable({ members }: MemberList, request: JoinRequest): Promise<void> {
  const others = members.filter(({ id, url, incarnation }) =>
    incarnation !== undefined && id !== request.replaces && url !== request.url
  );
  await Promise.all(others.map(async ({ id, url }) => {
    const result = await askMembers(url, { ...request, timeoutMs: FIND_MS, isStale: true });
    if ("from" in result && (result.from ?? id) === id) return;
    const cause = "from" in result ? `${result.from} responds there` : result.reason;
    const reason =
      `That member cannot be reached from here at its advertised URL ${url} (${cause}). ` +
      "If it is running, check its --advertise and the firewall";
    request.onEvent({ kind: "peer_down", peer: id, reason });
  }));
}

/** Explains a member whose URL is an address to listen on, such as 0.0.0.0. */
function hiddenProblem({ id, url }: MemberJson): string {
  return `Others cannot connect to member ${id} at ${url}: start it with --advertise and a URL that they can use`;
}

/**
 * Returns the membership at the node's URL that no node has used, or null if there is none. A learner
 * whose data directory is unknown has never voted nor acknowledged an entry.
 *
 * @throws {JoinRefusedError} if the URL is that of a member with data
 */
function ownMember(
  { url, replaces }: JoinRequest,
  response: MembersAnswer,
): MemberJson | null {
  const unused = unusedMemberAt(url, response);
  if (unused !== undefined) return unused;
  const other = response.members.find((member) => member.url === url && member.id !== replaces);
  if (other === undefined) return null;
  throw new JoinRefusedError(
    `${url} is the URL of member ${other.id}, whose data is not in this directory: start it on its ` +
      `data or, if the data is lost, start this node with --replaces ${other.id}`,
  );
}

function unusedMemberAt(url: string, { members }: MembersAnswer): MemberJson | undefined {
  return members.find((member) =>
    member.url === url && member.incarnation === undefined &&
    (member.role === "learner" || member.role === "candidate")
  );
}

function joinedAs({ id }: MemberJson, { clusterId, members }: MemberList): Joined {
  return { clusterId, nodeId: id as NodeId, members };
}

/**
 * Returns the problem of an attempt that is worth repeating.
 *
 * @throws {JoinRefusedError} if it is not
 */
function problemOf(result: Exclude<MembersResult, { kind: "responded" }>): string {
  if (result.kind !== "refused") return result.reason;
  const { code, message, retryable } = result.error;
  // An earlier attempt of this node may have been added: the next request shows that.
  if (retryable || code === "already_member" || code === "configuration_changed") return message;
  const isDenied = code === "unauthenticated" || code === "permission_denied";
  throw new JoinRefusedError(isDenied ? `A joining node ${NEEDS_CREDENTIALS}` : message);
}

/** Replaces the member's message, which speaks of a token: that is how a node sends its secret. */
const NEEDS_CREDENTIALS = "needs the cluster secret and, with TLS, a certificate from the " +
  "cluster's CA: Check that it has the same secret as the members (RAFTKV_SECRET or --secret-file)";

const NO_QUORUM =
  "It has the cluster's data, but cannot reach a majority. Start the members that " +
  `have their data. If a majority has lost its data, stop that node and run ${RECOVER} on its ` +
  `directory; this node then joins automatically. ${RECOVERY_RULE}`;
const REMOVED_AGAIN = "The cluster added this node as a member, but has already removed it again";

const REQUEST_MS = 5_000;
const SURVEY_MS = 2_000;
const FIND_MS = 500;
const QUIET_ROUNDS = 4;
const PAUSE_MS_MIN = 100;
const PAUSE_MS_MAX = 2_000;
