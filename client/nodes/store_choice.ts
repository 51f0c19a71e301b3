// Decides which store a client uses. A client keeps to the first store that responds, since
// sessions, leases and revisions mean nothing in another. It changes only to a store that has
// replaced that one, as after a restore: store_monitor.ts collects the evidence. If it is unclear
// from the endpoints which store the program means, requests fail.

import {
  describeStore,
  findReplacementStore,
  haveDifferentClusterIds,
  isOtherStore,
  type StoreIdentity,
} from "@raftkv/core/identity";
import type { ResponseSource } from "../wire/response_source.ts";
import { type Endpoint, type EndpointTable, hasResponded } from "./endpoint_table.ts";

/**
 * What a probe found out about one node: its store, and whether a linearizable read there failed
 * for lack of a quorum.
 */
export interface QuorumReport {
  readonly url: string;
  readonly source: ResponseSource;
  readonly lacksQuorum: boolean;
}

/** Decides which store the client uses, and which endpoints belong to other stores. */
export class StoreSelector {
  readonly #table: EndpointTable;
  #store: StoreIdentity = {};
  #formerStore: StoreIdentity | null = null;
  #generation = 0;
  /**
   * Whether the client's store has confirmed a quorum although the configured proxies now lead to
   * another cluster. It is then unclear which of the two the program means.
   */
  #hasOutlivedSwitch = false;

  constructor(table: EndpointTable) {
    this.#table = table;
  }

  /** The store that the client uses: the first that responded, until another store replaces it. */
  get current(): StoreIdentity {
    return this.#store;
  }

  /** The number of times that the client has changed its store. */
  get generation(): number {
    return this.#generation;
  }

  /** Whether another store responds at a URL that used to be a member of the client's store. */
  get mayBeReplaced(): boolean {
    return this.#table.all.some((each) => each.isUp && each.wasMember && this.isForeign(each));
  }

  /** Whether the node at a URL last reported a different store than the client's. */
  isOfOtherStore(url: string): boolean {
    return this.foreignSourceOf(url) !== undefined;
  }

  /**
   * Returns the identity that the node at a URL last reported, if it belongs to another store; else
   * undefined.
   */
  foreignSourceOf(url: string): ResponseSource | undefined {
    const endpoint = this.#table.find(url);
    return endpoint !== undefined && this.isForeign(endpoint) ? endpoint.source : undefined;
  }

  /**
   * Whether the node at a URL has reported no store id. A response without the index of the members
   * does not count, since it came from a proxy, or from a node that has not started.
   */
  lacksStoreId(url: string): boolean {
    const { storeId = null, membersIndex = null } = this.#table.find(url)?.source ?? {};
    return storeId === null && membersIndex !== null;
  }

  /**
   * A message that describes two endpoints of different stores, if the client cannot tell which of
   * them the program means; else null.
   */
  get split(): string | null {
    const rival = this.#table.all.find((each) => this.#isAmbiguous(each));
    const store = rival?.source;
    if (store === undefined) return null;
    const other = this.#table.all.find(({ source = {} }) => isOtherStore(source, store));
    const [a, b] = this.#table.all.filter((each) => each === rival || each === other);
    if (a?.source === undefined || b?.source === undefined) return null;
    return `${a.url} belongs to cluster ${describeStore(a.source, b.source)}, ` +
      `${b.url} to ${describeStore(b.source, a.source)}. ${this.#adviceOn([a, b])}`;
  }

  /**
   * Whether a conflict between stores (`split`) may resolve by itself: the store is being replaced,
   * or a silent node may come back as a member of another store.
   */
  get isSplitTransient(): boolean {
    return this.mayBeReplaced ||
      this.#table.all.some((each) => each.isGiven && each.source?.clusterId && !each.isUp);
  }

  /** Whether an endpoint last reported a different store than the client's. */
  isForeign({ source }: Endpoint): boolean {
    return source !== undefined && isOtherStore(this.#store, source);
  }

  /**
   * Records the store that a response names.
   *
   * @returns Whether the response is from the client's store.
   */
  onResponse(endpoint: Endpoint, source: ResponseSource): boolean {
    const { clusterId = null, storeId = null } = source;
    // A node that is starting names no store.
    endpoint.isUp = clusterId !== null;
    if (clusterId !== null || !hasResponded(endpoint)) endpoint.source = source;
    if (this.isForeign(endpoint)) return false;
    if (clusterId !== null) endpoint.wasMember = true;
    if (endpoint.isGiven) this.#hasOutlivedSwitch = false;
    // Only a configured endpoint decides the cluster. From this machine, a discovered URL may lead
    // to any.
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
    const evidence = reports.map(({ url, source, lacksQuorum }) => (
      { store: source, lacksQuorum, wasMember: this.#table.find(url)?.wasMember === true }
    ));
    this.#hasOutlivedSwitch = this.isSwitched &&
      evidence.some(({ store, lacksQuorum }) => !lacksQuorum && !isOtherStore(this.#store, store));
    const successor = findReplacementStore(this.#store, evidence);
    if (successor === null) return false;
    this.#formerStore = this.#store;
    this.#store = successor;
    this.#generation += 1;
    return true;
  }

  /** Whether the given endpoints are proxies that all lead to another cluster now. */
  get isSwitched(): boolean {
    const hasLeft = ({ isUp, source }: Endpoint) =>
      isUp && haveDifferentClusterIds(this.#store, source!);
    return this.#table.all.every((each) => !each.isGiven || hasLeft(each)) &&
      this.#table.proxyUrls.length > 0;
  }

  /** Returns the advice in the message of `split`: which of two stores has a quorum, and what to do. */
  #adviceOn(pair: readonly Endpoint[]): string {
    const serving = pair.filter(({ source }) => this.#knowsLeaderOf(source!));
    const idle = pair.find((each) => !serving.includes(each));
    const facts = serving.length === 1
      ? `Only the store at ${serving[0]!.url} has a quorum. If that has replaced the other, stop ` +
        `the node at ${idle!.url}. Else stop`
      : `${idle ? "Neither has" : "Both have"} a quorum. Stop`;
    return `${facts} the nodes of the store that you do not want, or correct the endpoints`;
  }

  /**
   * Whether a node of a store last reported a leader. That implies a quorum, since a leader without
   * one steps down.
   */
  #knowsLeaderOf(store: StoreIdentity): boolean {
    return this.#table.all.some(({ isUp, source }) =>
      isUp && source!.leaderId !== null && !isOtherStore(store, source!)
    );
  }

  /**
   * Whether an endpoint leads to another store that the program may have meant. That is so if it was
   * configured and has never belonged to the client's store, if it is a proxy that has switched away
   * while the client's store still works, or if the client's previous store is serving there again.
   */
  #isAmbiguous(endpoint: Endpoint): boolean {
    const { source, isGiven, wasMember, isUp } = endpoint;
    if (source === undefined || !isUp || !this.isForeign(endpoint)) return false;
    if (isGiven && this.#hasOutlivedSwitch && this.isSwitched) return true;
    const isFormer = this.#formerStore !== null && !isOtherStore(this.#formerStore, source);
    return isFormer ? source.leaderId !== null : isGiven && !wasMember;
  }
}
