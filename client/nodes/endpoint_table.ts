// The endpoints that a client knows. The choice of a store and the choice of a node both read them.

import type { ResponseSource } from "../wire/response_source.ts";

/** A member in the cluster's status. */
export interface KnownMember {
  readonly id: string;
  readonly url: string;
}

/** A base URL, and the last that the client has heard from it. */
export interface Endpoint {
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

/** The given and the learned endpoints. */
export class EndpointTable {
  /** The given ones come first. */
  all: readonly Endpoint[] = [];
  /** The members of the client's store, with their own URLs. */
  members: readonly KnownMember[] = [];

  /** The given URLs if none of them is that of a member, as behind a proxy; else none. */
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
      backoffUntilMs: 0,
    };
    this.all = [...this.all, endpoint];
    return endpoint;
  }
}

/** Whether the last attempt at an endpoint got a response of the client's store. */
export function isResponsive({ failures }: Endpoint): boolean {
  return failures === 0;
}

/** Whether an endpoint has ever responded. */
export function hasResponded({ source }: Endpoint): boolean {
  return source !== undefined;
}
