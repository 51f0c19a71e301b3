// Picks the endpoint of the next attempt: the leader if it is known and responds, else any node
// that responds. A learned URL is used only after it has responded as a member of the same cluster.

import type { ResponseSource } from "./attempt.ts";
import type { Preference } from "./operation.ts";

/** A member in the cluster's status. */
export interface KnownMember {
  readonly id: string;
  readonly url: string;
}

interface Endpoint {
  readonly url: string;
  /** Whether it was given to `connect`. */
  readonly isGiven: boolean;
  nodeId: string | null;
  /** The id of its cluster; null if it does not say, undefined if it has not responded yet. */
  clusterId: string | null | undefined;
  /** The number of attempts without a response since the last one. */
  failures: number;
  /** Not used before this time, unless no other endpoint is left. */
  backoffUntilMs: number;
}

/** The first backoff of an endpoint that did not respond; it doubles up to the greatest. */
const BACKOFF_MS_FIRST = 500;
const BACKOFF_MS_MAX = 30_000;

/** Records which endpoints respond and which node is the leader. */
export class EndpointPicker {
  readonly #endpoints: Endpoint[] = [];
  #leaderId: string | null = null;
  /** The index of the endpoint to use while no leader is known; changes when it fails. */
  #home: number;

  /**
   * @param urls At least one base URL.
   * @param random A number in [0, 1): clients with the same list start at different nodes.
   * @throws {TypeError} if there is no URL, or one is not http or https
   */
  constructor(urls: readonly string[], random: number) {
    if (urls.length === 0) throw new TypeError("Cannot connect: No endpoint is given");
    for (const url of urls) this.#add(parseEndpoint(url), true);
    this.#home = Math.floor(random * this.#endpoints.length);
  }

  /** The known base URLs, the given ones first. */
  get urls(): readonly string[] {
    return this.#endpoints.map((endpoint) => endpoint.url);
  }

  /** The base URLs that have responded, also to their last attempt. */
  get responsiveUrls(): readonly string[] {
    return this.#endpoints.filter(hasResponded).filter(isResponsive).map(({ url }) => url);
  }

  /** The leader that a node has named last, or null. */
  get leaderId(): string | null {
    return this.#leaderId;
  }

  /** The base URL of that leader, if it is known. */
  get leaderUrl(): string | undefined {
    return this.#leader()?.url;
  }

  /** Whether the URL of the current leader is unknown. */
  get lacksLeaderUrl(): boolean {
    return this.#leaderId !== null && this.#leader() === undefined;
  }

  /** The given endpoints whose cluster is not known yet. */
  get unasked(): readonly string[] {
    return this.#endpoints.filter((each) =>
      each.isGiven && !hasResponded(each) && isResponsive(each)
    )
      .map(({ url }) => url);
  }

  /**
   * Returns the endpoint of the next attempt.
   *
   * @param options `avoid`: the endpoint that has just failed; it is used only if there is no
   *   other.
   */
  choose(
    { preference, avoid }: { readonly preference: Preference; readonly avoid?: string | undefined },
  ): string {
    const inTurn = [...this.#endpoints.slice(this.#home), ...this.#endpoints.slice(0, this.#home)]
      .filter((each) => each.isGiven || hasResponded(each));
    const but = (each: Endpoint) => each.url !== avoid;
    const responsive = inTurn.filter(isResponsive);
    const leader = this.#leader();
    if (
      preference === "leader" && leader !== undefined && responsive.includes(leader) && but(leader)
    ) {
      return leader.url;
    }
    const next = responsive.find(but);
    if (next !== undefined) return next.url;
    const known = inTurn.filter(hasResponded);
    const others = known.length > 0 ? known : inTurn;
    return (others.filter(but).sort(byBackoff)[0] ?? others[0])!.url;
  }

  /** Returns the endpoints to check in the background, so that no request waits for them. */
  toTry(nowMs: number): readonly string[] {
    const responded = this.#endpoints.filter(hasResponded);
    const isServed = responded.some(isResponsive);
    return this.#endpoints.filter((each) => {
      if (each.backoffUntilMs > nowMs) return false;
      // If no endpoint responds, the requests themselves try them.
      if (hasResponded(each)) return isServed && !isResponsive(each);
      return !each.isGiven || responded.length > 0;
    }).map(({ url }) => url);
  }

  /** Describes given endpoints that belong to different clusters; null if there are none. */
  get split(): string | null {
    const [one, ...others] = this.#endpoints.filter((each) => each.isGiven && each.clusterId);
    const other = others.find(({ clusterId }) => clusterId !== one?.clusterId);
    if (one === undefined || other === undefined) return null;
    return `${one.url} belongs to cluster ${one.clusterId}, ${other.url} to ${other.clusterId}`;
  }

  /** Whether a given endpoint has been silent since it named its cluster. It may return in another one. */
  get isSplitInDoubt(): boolean {
    return this.#endpoints.some((each) => each.isGiven && each.clusterId && !isResponsive(each));
  }

  /**
   * Records a response of any kind.
   *
   * @returns Whether it is of the right cluster: from here, a learned URL may lead to another one.
   */
  onResponse(url: string, { nodeId, leaderId, ...said }: ResponseSource): boolean {
    const endpoint = this.#find(url);
    if (endpoint === undefined) return false;
    // Nodes of earlier releases do not send it.
    const clusterId = said.clusterId ?? endpoint.clusterId ?? null;
    const meant = this.#endpoints.flatMap((each) => each.isGiven && each.clusterId || []);
    const isOurs = clusterId === null || meant.length === 0 || meant.includes(clusterId);
    if (!endpoint.isGiven && !isOurs) return false;
    // The cluster was replaced, for example from a backup: the others must be asked again.
    const isReplaced = (endpoint.clusterId ?? clusterId) !== clusterId;
    if (isReplaced) this.#endpoints.forEach((each) => each.clusterId = undefined);
    endpoint.clusterId = clusterId;
    endpoint.failures = 0;
    endpoint.backoffUntilMs = 0;
    if (nodeId !== null) endpoint.nodeId = nodeId;
    if (leaderId !== null) this.#leaderId = leaderId;
    return true;
  }

  /** Records that a node responded but could not serve the request: another one may. */
  onUnavailable(url: string, { leaderId }: ResponseSource): void {
    if (leaderId === null && this.#leader()?.url === url) this.#leaderId = null;
    this.#moveHomeFrom(url);
  }

  /** Records an attempt without a response, and extends the endpoint's backoff. */
  onNoResponse(url: string, nowMs: number): void {
    const endpoint = this.#find(url);
    if (endpoint === undefined) return;
    endpoint.backoffUntilMs = nowMs +
      Math.min(BACKOFF_MS_MAX, BACKOFF_MS_FIRST * 2 ** endpoint.failures);
    endpoint.failures += 1;
    if (endpoint.nodeId !== null && endpoint.nodeId === this.#leaderId) this.#leaderId = null;
    this.#moveHomeFrom(url);
  }

  /**
   * Adds the members in the cluster's status. Given endpoints always stay, because the URLs of the
   * members may not be reachable from here.
   */
  learnMembers(members: readonly KnownMember[], leaderId: string | null): void {
    for (const member of members) {
      if (this.#endpoints.some((endpoint) => endpoint.nodeId === member.id)) continue;
      const url = tryParseEndpoint(member.url);
      if (url === null) continue;
      const endpoint = this.#find(url) ?? this.#add(url, false);
      endpoint.nodeId ??= member.id;
    }
    if (leaderId !== null) this.#leaderId = leaderId;
  }

  #leader(): Endpoint | undefined {
    if (this.#leaderId === null) return undefined;
    return this.#endpoints.find((endpoint) => endpoint.nodeId === this.#leaderId);
  }

  #find(url: string): Endpoint | undefined {
    return this.#endpoints.find((endpoint) => endpoint.url === url);
  }

  #add(url: string, isGiven: boolean): Endpoint {
    const known = this.#find(url);
    if (known !== undefined) return known;
    const fresh = { nodeId: null, clusterId: undefined, failures: 0, backoffUntilMs: 0 };
    const endpoint: Endpoint = { url, isGiven, ...fresh };
    this.#endpoints.push(endpoint);
    return endpoint;
  }

  #moveHomeFrom(url: string): void {
    if (this.#endpoints[this.#home]?.url !== url) return;
    this.#home = (this.#home + 1) % this.#endpoints.length;
  }
}

/** Whether its last attempt got a response. */
function isResponsive({ failures }: Endpoint): boolean {
  return failures === 0;
}

/** Whether it has ever responded. */
function hasResponded({ clusterId }: Endpoint): boolean {
  return clusterId !== undefined;
}

/**
 * Converts the text of an endpoint into a base URL without a trailing slash.
 *
 * @throws {TypeError} if it is not an http or https URL
 */
export function parseEndpoint(text: string): string {
  const url = tryParseEndpoint(text);
  if (url === null) {
    throw new TypeError(
      `Cannot use endpoint "${text}": It must be a URL such as http://localhost:8001`,
    );
  }
  return url;
}

function tryParseEndpoint(text: string): string | null {
  if (!URL.canParse(text)) return null;
  const url = new URL(text);
  if (url.protocol !== "http:" && url.protocol !== "https:") return null;
  return (url.origin + url.pathname).replace(/([^/])\/+$/, "$1");
}

function byBackoff(one: Endpoint, other: Endpoint): number {
  return one.backoffUntilMs - other.backoffUntilMs;
}
