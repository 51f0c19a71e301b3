// Decides which store a client uses. A client keeps to the first store that responds, since
// sessions, leases and revisions mean nothing in another. It changes only to a store that has
// replaced that one, as after a restore: store_monitor.ts collects the evidence. If it is unclear
// from the endpoints which store the program means, requests fail.

import {
  areTwoClusters,
  describeStore,
  isOtherStore,
  type StoreIdentity,
  successorOf,
} from "@raftkv/core/identity/internal";
import type { ResponseSource } from "../wire/response_source.ts";
import { type Endpoint, type EndpointTable, hasResponded } from "./endpoint_table.ts";

/** The response of a node to the question whether the client's store still has a quorum. */
export interface QuorumReport {
  readonly url: string;
  readonly source: ResponseSource;
  readonly lacksQuorum: boolean;
}

/** The store of a client, and the endpoints that belong to others. */
export class StoreChoice {
  readonly #table: EndpointTable;
  #store: StoreIdentity = {};
  #formerStore: StoreIdentity | null = null;
  #generation = 0;
  /** Whether the client's store has confirmed a quorum since the given endpoints have left it. */
  #hasOutlivedSwitch = false;

  constructor(table: EndpointTable) {
    this.#table = table;
  }

  /** The store that the client uses: the first that has responded, until another replaces it. */
  get current(): StoreIdentity {
    return this.#store;
  }

  /** The number of times that the client has changed its store. */
  get generation(): number {
    return this.#generation;
  }

  /** Whether another store responds at the URL of a member. */
  get mayBeReplaced(): boolean {
    return this.#table.all.some((each) => each.isUp && each.wasMember && this.isForeign(each));
  }

  /** Whether the node at a URL has last named another store than the client's. */
  isOfOtherStore(url: string): boolean {
    return this.foreignSourceOf(url) !== undefined;
  }

  /** Returns what the node at a URL has last said of itself, if it belongs to another store. */
  foreignSourceOf(url: string): ResponseSource | undefined {
    const endpoint = this.#table.find(url);
    return endpoint !== undefined && this.isForeign(endpoint) ? endpoint.source : undefined;
  }

  /** Whether the node at a URL names no store although its release would, if it had an id. */
  lacksStoreId(url: string): boolean {
    const { storeId = null, membersIndex = null } = this.#table.find(url)?.source ?? {};
    return storeId === null && membersIndex !== null;
  }

  /** Describes two endpoints of which the client cannot tell which is meant; null if there are none. */
  get split(): string | null {
    const rival = this.#table.all.find((each) => this.#isRival(each));
    const store = rival?.source;
    if (store === undefined) return null;
    const other = this.#table.all.find(({ source = {} }) => isOtherStore(source, store));
    const [a, b] = this.#table.all.filter((each) => each === rival || each === other);
    if (a?.source === undefined || b?.source === undefined) return null;
    return `${a.url} belongs to cluster ${describeStore(a.source, b.source)}, ` +
      `${b.url} to ${describeStore(b.source, a.source)}. ${this.#adviceOn([a, b])}`;
  }

  /** Whether a split may pass: the store is being replaced, or a silent node may return in another. */
  get isSplitInDoubt(): boolean {
    return this.mayBeReplaced ||
      this.#table.all.some((each) => each.isGiven && each.source?.clusterId && !each.isUp);
  }

  /** Whether an endpoint has last named another store than the client's. */
  isForeign({ source }: Endpoint): boolean {
    return source !== undefined && isOtherStore(this.#store, source);
  }

  /**
   * Records the store that a response names.
   *
   * @returns Whether it is the client's.
   */
  onResponse(endpoint: Endpoint, source: ResponseSource): boolean {
    const { clusterId = null, storeId = null } = source;
    // A node that is starting names no store.
    endpoint.isUp = clusterId !== null;
    if (clusterId !== null || !hasResponded(endpoint)) endpoint.source = source;
    if (this.isForeign(endpoint)) return false;
    if (clusterId !== null) endpoint.wasMember = true;
    if (endpoint.isGiven) this.#hasOutlivedSwitch = false;
    // From here, a learned URL may lead to any cluster.
    if (endpoint.isGiven || this.#store.clusterId) {
      this.#store = {
        clusterId: this.#store.clusterId ?? clusterId,
        storeId: this.#store.storeId ?? storeId,
      };
    }
    return true;
  }

  /** Changes to the store that has replaced the client's, if the reports prove one. */
  maybeChange(reports: readonly QuorumReport[]): boolean {
    const witnesses = reports.map(({ url, source, lacksQuorum }) => (
      { store: source, lacksQuorum, wasMember: this.#table.find(url)?.wasMember === true }
    ));
    this.#hasOutlivedSwitch = this.isSwitched &&
      witnesses.some(({ store, lacksQuorum }) => !lacksQuorum && !isOtherStore(this.#store, store));
    const successor = successorOf(this.#store, witnesses);
    if (successor === null) return false;
    this.#formerStore = this.#store;
    this.#store = successor;
    this.#generation += 1;
    return true;
  }

  /** Whether the given endpoints are proxies that all lead to another cluster now. */
  get isSwitched(): boolean {
    const hasLeft = ({ isUp, source }: Endpoint) => isUp && areTwoClusters(this.#store, source!);
    return this.#table.all.every((each) => !each.isGiven || hasLeft(each)) &&
      this.#table.proxyUrls.length > 0;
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
    return this.#table.all.some(({ isUp, source }) =>
      isUp && source!.leaderId !== null && !isOtherStore(store, source!)
    );
  }

  /**
   * Whether an endpoint has another store that the program may mean: it was given and has never had
   * the client's store, it is a proxy that has left that store while it serves, or the store that the
   * client has left serves there again.
   */
  #isRival(endpoint: Endpoint): boolean {
    const { source, isGiven, wasMember, isUp } = endpoint;
    if (source === undefined || !isUp || !this.isForeign(endpoint)) return false;
    if (isGiven && this.#hasOutlivedSwitch && this.isSwitched) return true;
    const isFormer = this.#formerStore !== null && !isOtherStore(this.#formerStore, source);
    return isFormer ? source.leaderId !== null : isGiven && !wasMember;
  }
}
