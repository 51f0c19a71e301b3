// The addresses of the nodes of one cluster, all on 127.0.0.1.

import { Ports } from "../ports.ts";

/** The size of a cluster and the kind of its links. */
export interface NetworkOptions {
  /** The number of nodes that found the cluster; three by default. */
  readonly size?: number;
  /** Whether the URLs begin with `https`. */
  readonly hasTls?: boolean;
  /** Whether a node listens for peers on a second port, as etcd does. */
  readonly hasPeerPorts?: boolean;
  /** Whether peers reach a node through a relay. The owner of the network opens the relays. */
  readonly hasRelays?: boolean;
}

/** The id and the addresses of a node. */
export interface NodeAddresses {
  readonly id: string;
  /** The URL for clients. */
  readonly url: string;
  /** The URL at which the node listens for peers. */
  readonly listenUrl: string;
  /** The URL at which peers reach the node: that of its relay, or else `listenUrl`. */
  readonly peerUrl: string;
}

/** The port of a relay, and the port to which it passes its connections. */
export interface Route {
  readonly from: number;
  readonly to: number;
}

/** Hands out places and ports, and keeps them reserved until its end. */
export class Network implements Disposable {
  /** The places of the first nodes, with the ids `n1`, `n2` and so on. */
  readonly founders: readonly NodeAddresses[];
  readonly #options: NetworkOptions;
  readonly #blocks = new DisposableStack();
  readonly #unusedPorts: number[] = [];
  readonly #places: NodeAddresses[] = [];

  constructor(options: NetworkOptions = {}) {
    this.#options = options;
    this.founders = Array.from({ length: options.size ?? 3 }, () => this.#addPlace());
  }

  /** The founders as `--cluster` and etcd's `--initial-cluster` list them. */
  get founderList(): string {
    return this.founders.map(({ id, peerUrl }) => `${id}=${peerUrl}`).join(",");
  }

  /** Returns the first place that none of the nodes has. It may be that of a former member. */
  vacantPlace(nodes: readonly { readonly url: string }[]): NodeAddresses {
    const isVacant = (place: NodeAddresses) => nodes.every(({ url }) => url !== place.url);
    return this.#places.find(isVacant) ?? this.#addPlace();
  }

  /** Returns the place of a node. */
  placeOf({ url }: { readonly url: string }): NodeAddresses {
    const place = this.#places.find((each) => each.url === url);
    if (place === undefined) throw new RangeError(`Cannot find the place of ${url}`);
    return place;
  }

  /** Returns a port that belongs to no place. */
  reservePort(): number {
    if (this.#unusedPorts.length === 0) {
      this.#unusedPorts.push(...this.#blocks.use(new Ports()).numbers);
    }
    return this.#unusedPorts.shift()!;
  }

  /** Returns a URL that belongs to no place. */
  reserveUrl(): string {
    return `${this.#options.hasTls ? "https" : "http"}://127.0.0.1:${this.reservePort()}`;
  }

  [Symbol.dispose](): void {
    this.#blocks.dispose();
  }

  #addPlace(): NodeAddresses {
    const url = this.reserveUrl();
    const listenUrl = this.#options.hasPeerPorts ? this.reserveUrl() : url;
    const peerUrl = this.#options.hasRelays ? this.reserveUrl() : listenUrl;
    const place = { id: `n${this.#places.length + 1}`, url, listenUrl, peerUrl };
    this.#places.push(place);
    return place;
  }
}

/** Returns the route of the relay in front of a place. */
export function routeOf({ peerUrl, listenUrl }: NodeAddresses): Route {
  return { from: Number(new URL(peerUrl).port), to: Number(new URL(listenUrl).port) };
}
