// The endpoints that a client knows. The choice of a store and the choice of a node both read them.

import type { ResponseSource } from "../wire/response_source.ts";

/** The id and URL of a member, from the cluster's member list. */
export interface KnownMember {
  readonly id: string;
  readonly url: string;
}

/** The base URL of a node, and what the client knows about that node's identity and health. */
export interface Endpoint {
  readonly url: string;
  /** Whether the URL was passed to `connect`, rather than discovered. */
  readonly isGiven: boolean;
  nodeId: string | null;
  /**
   * The node's identity from its last response that named a cluster, or else from its first
   * response. Undefined if it has not responded yet.
   */
  source: ResponseSource | undefined;
  /**
   * Whether the endpoint has ever responded as a node of the client's store, or is a configured URL
   * that appeared in that store's member list.
   */
  wasMember: boolean;
  /** Whether the last attempt got a response that named a cluster, even one other than the client's. */
  isUp: boolean;
  /**
   * The number of failed attempts since the endpoint last responded as a node of the client's store.
   */
  failures: number;
  /**
   * The end of the backoff after a failure, from which the endpoint is probed again. Requests avoid
   * it until it responds. If they must choose among failed endpoints, they take the one whose
   * backoff ends first.
   */
  retryAtMs: number;
}

/** All endpoints that a client knows: those passed to `connect`, and those that it has discovered. */
export class EndpointTable {
  /** All endpoints, with the configured ones first. */
  all: readonly Endpoint[] = [];
  /** The members of the client's store, with their own URLs. */
  members: readonly KnownMember[] = [];

  /**
   * The configured URLs if none of them is a member's own URL, so that they may be proxies; else empty.
   */
  get proxyUrls(): readonly string[] {
    const given = this.all.filter(({ isGiven }) => isGiven).map(({ url }) => url);
    return this.members.some(({ url }) => given.includes(url)) ? [] : given;
  }

  find(url: string): Endpoint | undefined {
    return this.all.find((endpoint) => endpoint.url === url);
  }

  /** Returns the endpoint of a URL, and adds it if it is new. */
  add(url: string, { isGiven }: Pick<Endpoint, "isGiven">): Endpoint {
    const known = this.find(url);
    if (known !== undefined) return known;
    const endpoint: Endpoint = {
      url,
      isGiven,
      nodeId: null,
      source: undefined,
      wasMember: false,
      isUp: false,
      failures: 0,
      retryAtMs: 0,
    };
    this.all = [...this.all, endpoint];
    return endpoint;
  }
}

/**
 * Whether an endpoint has had no failure since it last responded. This is also true before its
 * first attempt.
 */
export function isPresumedResponsive({ failures }: Endpoint): boolean {
  return failures === 0;
}

/** Whether an endpoint has ever responded. */
export function hasResponded({ source }: Endpoint): boolean {
  return source !== undefined;
}
