// The host names under which a node without authentication responds. A foreign web page can make its
// own name resolve to the node's address (DNS rebinding). Its reads then carry no `Origin`, and only
// the `Host` header gives it away.

import { ApiError } from "@raftkv/core/api";
import type { Member } from "@raftkv/core/raft";
import type { NodeConfig } from "./config.ts";
import { ANY_HOST } from "./open_access.ts";
import { hostnameOf, type Origins } from "./origins.ts";

/** Decides whether a `Host` header names this node. */
export class HostNames {
  readonly #origins: Origins;
  readonly #allowsAny: boolean;
  readonly #setting: string;
  /** The URLs and origins in the settings, whose hosts are allowed. */
  readonly #urls: readonly string[];
  /** The last host that passed. Most requests repeat it, and need not parse any URL. */
  #passed: { readonly host: string; readonly members: readonly Member[] } | null = null;

  constructor(config: NodeConfig, origins: Origins) {
    const { allowUnauthenticated = [], corsOrigins, members, names } = config;
    this.#setting = names.of("allow-unauthenticated");
    this.#origins = origins;
    this.#allowsAny = origins.hasAny || allowUnauthenticated.includes(ANY_HOST);
    this.#urls = [...corsOrigins, ...members.map(({ url }) => url)];
  }

  /**
   * Returns the error for a request under a foreign name; otherwise null. Browsers always send a
   * host, so a request without one passes.
   *
   * @param members The current members of the cluster.
   */
  denialOf(host: string | undefined, members: readonly Member[]): ApiError | null {
    if (this.#allowsAny || host === undefined || host === "") return null;
    if (this.#passed?.host === host && this.#passed.members === members) return null;
    const name = hostnameOf(host);
    const hasName = (url: string) => hostnameOf(URL.parse(url)?.host ?? "") === name;
    const isKnown = this.#origins.isOwn(host) ||
      (name !== null && (this.#urls.some(hasName) || members.some(({ url }) => hasName(url))));
    if (isKnown) {
      this.#passed = { host, members };
      return null;
    }
    return new ApiError(
      "forbidden_origin",
      "While authentication is off, this node responds only under its own host names: " +
        `To allow "${name ?? host}", add it to ${this.#setting}`,
    );
  }
}
