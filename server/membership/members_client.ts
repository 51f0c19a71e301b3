// Reads or changes the members of a cluster over HTTP, which needs no link with a member.

import { errorMessageOf } from "@raftkv/core";
import type { FailureBody, MembersAnswer, MembersBody } from "@raftkv/core/api";
import { isLoopbackUrl } from "@raftkv/core/api/address";
import type { QuorumConfirmedMemberList, RosterAnswer } from "@raftkv/core/replica";
import type { Member, NodeId } from "@raftkv/core/raft";
import { DNS_LOOKUP_MS_MAX, hasTls, setDialTimer, UnansweredLookupError } from "@raftkv/transport";
import * as z from "zod";
import { parseBaseUrl, parseNodeId } from "../config/cluster_list.ts";
import { explainTlsFailure } from "../config/tls_failure.ts";
import type { Credentials } from "../auth/credentials.ts";
import { deriveMemberToken } from "../auth/tokens.ts";
import { toTransportTimers } from "../host/clock.ts";
import type { Host } from "../host/host.ts";
import type { ProcessProbeResult } from "../service/services.ts";
import type { NodeConfig } from "../config/config.ts";

/** The lack of a usable response. */
interface Silence {
  readonly reason: string;
  /** Whether a missing permission or a TLS failure kept the request from a node that may well run. */
  readonly isBarred?: boolean;
}

/** The result of a request; `from` is the id of the node that responded, if it sent one. */
export type MembersResult =
  | {
    readonly kind: "responded";
    readonly response: MembersAnswer;
    /** The response as a `QuorumConfirmedMemberList`. It proves anything only if the read was linearizable. */
    readonly list: QuorumConfirmedMemberList;
    readonly from: NodeId | null;
  }
  | {
    readonly kind: "refused";
    readonly error: FailureBody["error"];
    readonly from: NodeId | null;
    /** The random id of the responding process, if that is itself waiting to join. */
    readonly run?: string;
  }
  | { readonly kind: "silent" } & Silence
  /** The node has no data directory yet, and is asking the other members before it creates one. */
  | { readonly kind: "empty"; readonly reason: string }
  /** The responding node waits to restore a backup, and describes itself in `offer`. */
  | { readonly kind: "restoring"; readonly offer: unknown; readonly reason: string }
  /** The responding node cannot start, and its directory has the data of the cluster `clusterId`. */
  | { readonly kind: "keeps_data"; readonly clusterId: string; readonly reason: string };

/** The response headers in which a node that is still starting describes itself. */
export const STARTING_NODE_HEADERS = {
  /** The node has no data directory yet. */
  empty: "raftkv-empty",
  /** The random id of the node's process, while it is asking to join or to heal. */
  run: "raftkv-run",
  /** The id of the cluster whose data the node holds, although it cannot start. */
  keepsData: "raftkv-keeps-data",
  /** The node waits to restore a backup. The body is its offer to the other members. */
  restore: "raftkv-restore",
} as const;

/** What a node needs in order to send requests to other nodes. */
export interface MembersClientOptions {
  readonly host: Host;
  readonly config: Pick<NodeConfig, "names">;
  /** The node's certificates and cluster secret. Default: none. */
  readonly credentials?: Credentials | undefined;
  /** Aborts the requests, which then reject with the signal's reason. */
  readonly signal: AbortSignal;
}

interface MembersRequestOptions extends MembersClientOptions {
  /** The timeout of the request. Time spent waiting for DNS does not count. */
  readonly timeoutMs: number;
  /** The longest wait for DNS; `DNS_LOOKUP_MS_MAX` if not given. */
  readonly lookupMsMax?: number;
  /** Whether the other node may respond from its own state, without a leader. */
  readonly isStale?: boolean;
  readonly body?: MembersBody;
}

/**
 * A request option that waits for DNS without a limit, for checks that let a node proceed if a
 * member is silent. A member whose name is still being resolved has not been asked, so it must not
 * count as silent. The resolver's own timeouts end each lookup.
 */
export const UNLIMITED_DNS_WAIT_OPTION = { lookupMsMax: Infinity } as const;

/** Asks the node at a URL for the members, or for the change in `body`. */
export async function sendMembersRequest(
  url: string,
  request: MembersRequestOptions,
): Promise<MembersResult> {
  const response = await fetchMembersEndpoint(url, request, memberTokenHeader(request));
  if ("reason" in response) return { kind: "silent", ...response };
  const { headers, text } = response;
  if (headers.has(STARTING_NODE_HEADERS.empty)) {
    return { kind: "empty", reason: "The node at this URL has no data directory yet" };
  }
  if (headers.has(STARTING_NODE_HEADERS.restore)) {
    const reason = "The node at this URL waits to restore a backup: Give all members the same " +
      request.config.names.of("restore");
    return { kind: "restoring", offer: parseJson(text), reason };
  }
  const clusterId = headers.get(STARTING_NODE_HEADERS.keepsData);
  if (clusterId !== null) {
    return {
      kind: "keeps_data",
      clusterId,
      reason: "The node at this URL has data, but cannot start",
    };
  }
  return parseMembersResult(response, request);
}

/**
 * Returns the id of the process at `url` if it is asking to join or to heal, a null `run` for any
 * other process, or the reason why nothing responds there. The request carries no token, since a
 * client has chosen the URL.
 */
export async function askProcessId(
  url: string,
  request: MembersRequestOptions,
): Promise<ProcessProbeResult> {
  const response = await fetchMembersEndpoint(url, { ...request, isStale: true }, {});
  return "reason" in response
    ? { reason: response.reason }
    : { run: response.headers.get(STARTING_NODE_HEADERS.run) };
}

/** Whether the node at `url` is seen to list the current members to a caller without a token. */
export async function servesWithoutToken(
  url: string,
  request: MembersRequestOptions,
): Promise<boolean> {
  const response = await fetchMembersEndpoint(url, request, {});
  return "text" in response &&
    parseMembersResult(response, request).kind === "responded";
}

/** Returns the ids of the members that the node at `url` reaches, itself among them; none if it is silent. */
export async function askReachedMembers(
  url: string,
  request: MembersRequestOptions,
): Promise<readonly string[]> {
  const response = await fetchMembersEndpoint(
    url,
    { ...request, path: "status" },
    memberTokenHeader(request),
  );
  const status = STATUS_SCHEMA.safeParse("text" in response ? parseJson(response.text) : null);
  return status.data?.nodes.filter(({ reachable }) => reachable).map(({ id }) => id) ?? [];
}

function memberTokenHeader({ credentials }: MembersClientOptions): Record<string, string> {
  return { authorization: `Bearer ${deriveMemberToken(credentials?.secrets[0])}` };
}

async function fetchMembersEndpoint(
  memberUrl: string,
  { path = "members", ...request }: MembersRequestOptions & {
    readonly path?: "status" | "members";
  },
  headers: Readonly<Record<string, string>>,
): Promise<{ readonly headers: Headers; readonly text: string } | Silence> {
  const { host, timeoutMs, credentials, signal, isStale = false, body } = request;
  const url = credentials?.secured(memberUrl) ?? memberUrl;
  const init = body === undefined ? {} : { method: "POST", body: JSON.stringify(body) };
  const consistency = isStale ? "&consistency=stale" : "";
  const timeout = new AbortController();
  const ended = AbortSignal.any([signal, timeout.signal]);
  const timers = toTransportTimers(host.clock);
  const lookup = {
    lookupMsMax: request.lookupMsMax ?? DNS_LOOKUP_MS_MAX,
    isLookingUp: () => host.network.isLookingUp(ended),
  };
  const limitMs = timeoutMs + RESPONSE_TRANSFER_ALLOWANCE_MS;
  using limits = new DisposableStack();
  try {
    const at = `${url}/cluster/${path}?timeout=${timeoutMs}ms${consistency}`;
    const get = (url: string, init = { headers: {} }) =>
      host.network.fetch(url, { ...init, signal: ended }, credentials?.certificates ?? null);
    const isTokenExposed = "authorization" in headers && !hasTls(url) &&
      !isLoopbackUrl(new URL(url));
    const responding = isTokenExposed ? get(`${url}/version`) : get(at, { ...init, headers });
    // The timers must see the lookup that has just begun.
    limits.defer(setDialTimer(timers, { ...lookup, limitMs, onTimeout: () => timeout.abort() }));
    let response = await responding;
    // A node that requires TLS says so with a 400, and must not get the token in clear text.
    if (isTokenExposed && response.status !== 400) {
      await response.text();
      response = await get(at, { ...init, headers });
    }
    return { headers: response.headers, text: await response.text() };
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof UnansweredLookupError) return { reason: error.message };
    if (timeout.signal.aborted) return { reason: "The node at this URL did not respond in time" };
    // The cause says what is wrong with a connection or a certificate.
    const cause = error instanceof Error ? error.cause ?? error : error;
    const text = errorMessageOf(cause);
    const isDenied = cause instanceof Error && cause.name === "NotCapable";
    const barrier = isDenied ? text : explainTlsFailure(text, request.config.names);
    if (barrier !== null) return { reason: barrier, isBarred: true };
    return { reason: text.replace(/^.*client error \(\w+\): /s, "") };
  }
}

/**
 * Asks the node at a URL for the member list in its own log, by a stale read. Returns null if it
 * sends none.
 */
export async function askLocalMemberList(
  url: string,
  request: MembersRequestOptions,
): Promise<RosterAnswer | null> {
  return memberListWithSenderOf(await sendMembersRequest(url, { ...request, isStale: true }));
}

/**
 * Returns the member list in a result, with the id of its sender; null if the node did not send
 * both.
 */
export function memberListWithSenderOf(result: MembersResult): RosterAnswer | null {
  if (result.kind !== "responded" || result.from === null) return null;
  const { clusterId, index, members } = result.list;
  return { clusterId, nodeId: result.from, index, members };
}

function memberListOfResponse(
  response: MembersAnswer,
  headers: Headers,
): QuorumConfirmedMemberList {
  const { clusterId, storeId = null, index, committed } = response;
  const revision = Number(headers.get("raftkv-revision")) || null;
  const members = response.members.map(({ id, url, incarnation }): Member => ({
    id: id as NodeId,
    url,
    ...incarnation === undefined ? {} : { incarnation },
  }));
  return { clusterId, storeId, revision, index, committed, members };
}

/** Extra time beyond the request's timeout, for the response to travel back. */
export const RESPONSE_TRANSFER_ALLOWANCE_MS = 1_000;

function parseMembersResult(
  { text, headers }: { readonly text: string; readonly headers: Headers },
  { credentials }: MembersClientOptions,
): MembersResult {
  const from = parseNodeId(headers.get("raftkv-node") ?? "");
  const json = parseJson(text);
  const parsed = MEMBERS_SCHEMA.safeParse(json);
  if (parsed.success) {
    // A node that requires TLS is reached by `https`, and so recognizes itself at an `http` URL too.
    const members = parsed.data.members
      .map((member) => ({ ...member, url: credentials?.secured(member.url) ?? member.url }));
    const response = { ...parsed.data, members } as MembersAnswer;
    return { kind: "responded", response, list: memberListOfResponse(response, headers), from };
  }
  const failure = FAILURE_SCHEMA.safeParse(json);
  if (!failure.success) {
    return { kind: "silent", reason: "The server at this URL is not a RaftKV node" };
  }
  const error = failure.data.error as FailureBody["error"];
  const run = headers.get(STARTING_NODE_HEADERS.run);
  return { kind: "refused", error, from, ...run !== null && { run } };
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

const MEMBERS_SCHEMA = z.object({
  clusterId: z.string().min(1).max(64),
  storeId: z.string().max(64).optional(),
  leaderId: z.string().nullable(),
  joint: z.boolean(),
  index: z.int().min(0),
  committed: z.boolean(),
  members: z.array(z.object({
    id: z.string().refine((id) => parseNodeId(id) !== null),
    url: z.string().refine((url) => parseBaseUrl(url) === url),
    role: z.enum(["voter", "candidate", "learner", "leaving"]),
    replaces: z.string().optional(),
    incarnation: z.string().regex(/^[\da-f]{32}$/).optional(),
  })).max(1_000),
});

const STATUS_SCHEMA = z.object({
  nodes: z.array(z.object({ id: z.string(), reachable: z.boolean() })),
});

const FAILURE_SCHEMA = z.object({
  error: z.object({
    code: z.string(),
    message: z.string(),
    retryable: z.boolean(),
    outcome: z.enum(["not_applied", "unknown"]),
  }),
});
