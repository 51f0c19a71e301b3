// Picks the endpoint of the next attempt: the leader if it is known and responds, else any node
// that responds. A learned URL is used only after it has responded as a member of the client's store.

import {
  areTwoClusters,
  describeStore,
  isOtherStore,
  type StoreIdentity,
  successorOf,
} from "@raftkv/core/identity/internal";
import type { ResponseSource } from "../wire/response_source.ts";
import type { Preference } from "../wire/operation.ts";

/** A member in the cluster's status. */
export interface KnownMember {
  readonly id: string;
  readonly url: string;
}

/** The response of a node to the question whether the client's store still has a quorum. */
export interface QuorumReport {
  readonly url: string;
  readonly source: ResponseSource;
  readonly lacksQuorum: boolean;
}

interface Endpoint {
  readonly url: string;
  /** Whether it was given to `connect`. */
  readonly isGiven: boolean;
  nodeId: string | null;
  /** The last response that named its store, or else any; undefined if it has not responded yet. */
  source: ResponseSource | undefined;
  /** Whether it has ever responded for the client's store, or was given and listed as its member. */
  wasMember: boolean;
  /** Whether its last attempt got a response that names a store, whichever it is. */
  isUp: boolean;
  /** The number of attempts since the last response of the client's store. */
  failures: number;
  /** Not used before this time, unless no other endpoint is left. */
  backoffUntilMs: number;
}

/** The first backoff of an endpoint that did not respond; it doubles up to the greatest. */
const BACKOFF_MS_FIRST = 500;
const BACKOFF_MS_MAX = 30_000;

/** Records which endpoints respond, for which store, and which node is the leader. */
export class EndpointPicker {
  #endpoints: Endpoint[] = [];
  #members: readonly KnownMember[] = [];
  #store: StoreIdentity = {};
  #formerStore: StoreIdentity | null = null;
  #generation = 0;
  /** Whether the client's store has confirmed a quorum since the given endpoints have left it. */
  #hasOutlivedSwitch = false;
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

  /** The store that the client uses: the first that has responded, until another replaces it. */
  get store(): StoreIdentity {
    return this.#store;
  }

  /** The number of times that the client has changed its store. */
  get generation(): number {
    return this.#generation;
  }

  /** Whether another store responds at the URL of a member. */
  get mayBeReplaced(): boolean {
    return this.#endpoints.some((each) => each.isUp && each.wasMember && this.#isForeign(each));
  }

  /** Whether every endpoint that could take a request belongs to another store, or bypasses a proxy. */
  get isDeserted(): boolean {
    return this.#isSwitched || !this.#endpoints.some((each) => this.#isUsable(each));
  }

  /** The given URLs if none of them is that of a member, as behind a proxy; else none. */
  get proxyUrls(): readonly string[] {
    const given = this.#endpoints.filter(({ isGiven }) => isGiven).map(({ url }) => url);
    return this.#members.some(({ url }) => given.includes(url)) ? [] : given;
  }

  /** Whether the node at a URL has last named another store than the client's. */
  isOfOtherStore(url: string): boolean {
    return this.foreignSourceOf(url) !== undefined;
  }

  /** Returns what the node at a URL has last said of itself, if it belongs to another store. */
  foreignSourceOf(url: string): ResponseSource | undefined {
    const endpoint = this.#find(url);
    return endpoint !== undefined && this.#isForeign(endpoint) ? endpoint.source : undefined;
  }

  /** Whether the node at a URL names no store although its release would, if it had an id. */
  lacksStoreId(url: string): boolean {
    const { storeId = null, membersIndex = null } = this.#find(url)?.source ?? {};
    return storeId === null && membersIndex !== null;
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
   * Returns the endpoint of the next attempt. It belongs to another store only if all do.
   *
   * @param options `avoid`: the endpoint that has just failed; it is used only if there is no
   *   other.
   */
  choose(
    { preference, avoid }: { readonly preference: Preference; readonly avoid?: string | undefined },
  ): string {
    const inTurn = [...this.#endpoints.slice(this.#home), ...this.#endpoints.slice(0, this.#home)]
      .filter((each) => this.#isUsable(each));
    if (inTurn.length === 0) return this.#endpoints.toSorted(byBackoff)[0]!.url;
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
      if (this.#isForeign(each)) return true;
      // If no endpoint responds, the requests themselves try them.
      if (hasResponded(each)) return isServed && !isResponsive(each);
      return !each.isGiven || responded.length > 0;
    }).map(({ url }) => url);
  }

  /** Describes two endpoints of which the client cannot tell which is meant; null if there are none. */
  get split(): string | null {
    const rival = this.#endpoints.find((each) => this.#isRival(each));
    const store = rival?.source;
    if (store === undefined) return null;
    const other = this.#endpoints.find(({ source = {} }) => isOtherStore(source, store));
    const [a, b] = this.#endpoints.filter((each) => each === rival || each === other);
    if (a?.source === undefined || b?.source === undefined) return null;
    return `${a.url} belongs to cluster ${describeStore(a.source, b.source)}, ` +
      `${b.url} to ${describeStore(b.source, a.source)}. ${this.#adviceOn([a, b])}`;
  }

  /** Whether a split may pass: the store is being replaced, or a silent node may return in another. */
  get isSplitInDoubt(): boolean {
    return this.mayBeReplaced ||
      this.#endpoints.some((each) => each.isGiven && each.source?.clusterId && !each.isUp);
  }

  /**
   * Records a response of any kind.
   *
   * @returns Whether it is of the client's store.
   */
  onResponse(url: string, source: ResponseSource): boolean {
    const endpoint = this.#find(url);
    if (endpoint === undefined) return !isOtherStore(this.#store, source);
    const { nodeId, leaderId, clusterId = null, storeId = null } = source;
    // A node that is starting names no store.
    endpoint.isUp = clusterId !== null;
    if (clusterId !== null || !hasResponded(endpoint)) endpoint.source = source;
    if (this.#isForeign(endpoint)) return false;
    if (clusterId !== null) endpoint.wasMember = true;
    if (endpoint.isGiven) this.#hasOutlivedSwitch = false;
    // From here, a learned URL may lead to any cluster.
    if (endpoint.isGiven || this.#store.clusterId) {
      this.#store = {
        clusterId: this.#store.clusterId ?? clusterId,
        storeId: this.#store.storeId ?? storeId,
      };
    }
    endpoint.failures = 0;
    endpoint.backoffUntilMs = 0;
    if (nodeId !== null) endpoint.nodeId = nodeId;
    if (leaderId !== null) this.#leaderId = leaderId;
    return true;
  }

  /**
   * Changes to the store that has replaced the client's, if there is one.
   *
   * @param reports What all known nodes that respond have just said.
   */
  maybeChangeStore(reports: readonly QuorumReport[]): boolean {
    const witnesses = reports.map(({ url, source, lacksQuorum }) => (
      { store: source, lacksQuorum, wasMember: this.#find(url)?.wasMember === true }
    ));
    this.#hasOutlivedSwitch = this.#isSwitched &&
      witnesses.some(({ store, lacksQuorum }) => !lacksQuorum && !isOtherStore(this.#store, store));
    const successor = successorOf(this.#store, witnesses);
    if (successor === null) return false;
    this.#formerStore = this.#store;
    this.#store = successor;
    this.#generation += 1;
    this.#leaderId = null;
    this.#members = [];
    for (const endpoint of this.#endpoints) endpoint.backoffUntilMs = 0;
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
    if (endpoint !== undefined) endpoint.isUp = false;
    this.backOff(url, nowMs);
  }

  /** Extends the backoff of an endpoint that is of no use for now. */
  backOff(url: string, nowMs: number): void {
    const endpoint = this.#find(url);
    if (endpoint === undefined) return;
    endpoint.backoffUntilMs = nowMs +
      Math.min(BACKOFF_MS_MAX, BACKOFF_MS_FIRST * 2 ** endpoint.failures);
    if (endpoint === this.#leader()) this.#leaderId = null;
    endpoint.failures += 1;
    this.#moveHomeFrom(url);
    this.#addMembers();
  }

  /**
   * Replaces the learned URLs by those of the members. Given endpoints always stay, because the URLs
   * of the members may not be reachable from here.
   */
  learnMembers(members: readonly KnownMember[], leaderId: string | null): void {
    this.#members = members.flatMap(({ id, url: text }) => {
      const url = tryParseEndpoint(text);
      return url === null ? [] : [{ id, url }];
    });
    for (const { url } of this.#members) {
      const endpoint = this.#find(url);
      // It may have been down or starting whenever the client asked it.
      if (endpoint?.isGiven && !this.#isForeign(endpoint)) endpoint.wasMember = true;
    }
    if (leaderId !== null) {
      this.#leaderId = leaderId;
      // A node without a leader may have an old list.
      this.#forgetFormerMembers();
    }
    this.#addMembers();
  }

  #forgetFormerMembers(): void {
    const listed = new Set(this.#members.map(({ url }) => url));
    const kept = this.#endpoints.filter(({ url, isGiven }) => isGiven || listed.has(url));
    // The client needs a way to the store until a new member has responded.
    if (!kept.some((each) => hasResponded(each) && isResponsive(each))) return;
    this.#home = Math.max(0, kept.indexOf(this.#endpoints[this.#home]!));
    this.#endpoints = kept;
  }

  /** Adds the URL of each member that does not respond at a given endpoint. */
  #addMembers(): void {
    const given = this.#endpoints.filter((each) => each.isGiven && isResponsive(each));
    for (const { id, url } of this.#members) {
      if (!given.some(({ nodeId }) => nodeId === id)) this.#add(url, false).nodeId ??= id;
    }
  }

  /** Whether the given endpoints are proxies that all lead to another cluster now. */
  get #isSwitched(): boolean {
    const hasLeft = ({ isUp, source }: Endpoint) => isUp && areTwoClusters(this.#store, source!);
    return this.#endpoints.every((each) => !each.isGiven || hasLeft(each)) &&
      this.proxyUrls.length > 0;
  }

  /** Says which of two endpoints has a store with a quorum, and what the operator can do. */
  #adviceOn(pair: readonly Endpoint[]): string {
    const serving = pair.filter(({ source }) => this.#knowsLeaderOf(source!));
    const idle = pair.find((each) => !serving.includes(each));
    const facts = serving.length === 1
      ? `Only the store at ${serving[0]!.url} has a quorum. If that has replaced the other, stop ` +
        `the node at ${idle!.url}. Else stop`
      : `${idle ? "Neither has" : "Both have"} a quorum. Stop`;
    return `${facts} the nodes of the store that you do not want, or correct the endpoints`;
  }

  /** Whether a node of a store has last named a leader. A leader without a quorum steps down. */
  #knowsLeaderOf(store: StoreIdentity): boolean {
    return this.#endpoints.some(({ isUp, source }) =>
      isUp && source!.leaderId !== null && !isOtherStore(store, source!)
    );
  }

  #isForeign({ source }: Endpoint): boolean {
    return source !== undefined && isOtherStore(this.#store, source);
  }

  #isUsable(endpoint: Endpoint): boolean {
    return (endpoint.isGiven || hasResponded(endpoint)) && !this.#isForeign(endpoint);
  }

  /**
   * Whether an endpoint has another store that the program may mean: it was given and has never had
   * the client's store, it is a proxy that has left that store while it serves, or the store that the
   * client has left serves there again.
   */
  #isRival(endpoint: Endpoint): boolean {
    const { source, isGiven, wasMember, isUp } = endpoint;
    if (source === undefined || !isUp || !this.#isForeign(endpoint)) return false;
    if (isGiven && this.#hasOutlivedSwitch && this.#isSwitched) return true;
    const isFormer = this.#formerStore !== null && !isOtherStore(this.#formerStore, source);
    return isFormer ? source.leaderId !== null : isGiven && !wasMember;
  }

  #leader(): Endpoint | undefined {
    if (this.#leaderId === null) return undefined;
    // A member that has moved has two URLs.
    const named = this.#endpoints.filter(({ nodeId }) => nodeId === this.#leaderId);
    return named.find((each) => hasResponded(each) && isResponsive(each)) ?? named[0];
  }

  #find(url: string): Endpoint | undefined {
    return this.#endpoints.find((endpoint) => endpoint.url === url);
  }

  #add(url: string, isGiven: boolean): Endpoint {
    const known = this.#find(url);
    if (known !== undefined) return known;
    const endpoint: Endpoint = {
      url,
      isGiven,
      nodeId: null,
      source: undefined,
      wasMember: false,
      isUp: false,
      failures: 0,
      backoffUntilMs: 0,
    };
    this.#endpoints.push(endpoint);
    return endpoint;
  }

  #moveHomeFrom(url: string): void {
    if (this.#endpoints[this.#home]?.url !== url) return;
    this.#home = (this.#home + 1) % this.#endpoints.length;
  }
}

/** Whether its last attempt got a response of the client's store. */
function isResponsive({ failures }: Endpoint): boolean {
  return failures === 0;
}

/** Whether it has ever responded. */
function hasResponded({ source }: Endpoint): boolean {
  return source !== undefined;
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
