// Finds out whether another store has replaced the client's, as after a restore.

import { replacementBeganEmpty } from "@raftkv/core/identity";
import type { AttemptResult } from "../connection/attempt.ts";
import { KvError } from "../kv_error.ts";
import { sharesWorkBetweenRequests } from "../time/timers.ts";
import type { ResponseSource } from "../wire/response_source.ts";
import type { EndpointPicker } from "./endpoint_picker.ts";
import type { Probes } from "./probes.ts";
import type { QuorumReport } from "./store_choice.ts";

interface StoreMonitorContext {
  readonly endpoints: EndpointPicker;
  readonly probes: Probes;
  /** Aborted when the client is closed. */
  readonly closed: AbortSignal;
  /** Called when the client has changed its store. */
  readonly onChanged: () => void;
  /**
   * Records a node's identity from its response, and returns whether it belongs to the client's store.
   */
  readonly onResponse: (endpoint: string, from: ResponseSource) => boolean;
}

/**
 * Checks whether the client's store was replaced, by asking all nodes for their store and quorum.
 * Only one check runs at a time.
 */
export class StoreMonitor {
  readonly #context: StoreMonitorContext;
  #runningCheck: Promise<void> | null = null;
  #storeLost = new AbortController();

  constructor(context: StoreMonitorContext) {
    this.#context = context;
  }

  /**
   * Aborted when the client next switches to a store that began empty. Such a store reuses lease ids.
   */
  get storeLost(): AbortSignal {
    return this.#storeLost.signal;
  }

  /** Resolves when the running check has ended; null if none is running. */
  get underWay(): Promise<void> | null {
    return this.#runningCheck;
  }

  /** Starts a check if another store responds at a member's URL, unless a check is already running. */
  check(): void {
    if (!sharesWorkBetweenRequests()) this.#runningCheck = null;
    if (this.#runningCheck !== null || !this.#context.endpoints.stores.mayBeReplaced) return;
    this.#runningCheck = this.#followSuccessor().finally(() => this.#runningCheck = null);
  }

  async #followSuccessor(): Promise<void> {
    const { endpoints, closed, onChanged, onResponse } = this.#context;
    const asked = new Set<string>();
    const reports: QuorumReport[] = [];
    // The responses may name further members.
    for (let urls = endpoints.urls; urls.length > 0;) {
      for (const url of urls) asked.add(url);
      const round = await Promise.all(urls.map((url) => this.#reportOf(url)));
      reports.push(...round.filter((report) => report !== null));
      urls = endpoints.urls.filter((url) => !asked.has(url));
    }
    const former = endpoints.stores.current;
    // The probes of a closed client end without a response, which proves nothing.
    if (closed.aborted || !endpoints.maybeChangeStore(reports)) return;
    onChanged();
    const served = reports.filter(({ url, source }) => onResponse(url, source));
    // A node that is joining a restored store has no log yet, so one response is no proof.
    if (served.every(({ source }) => replacementBeganEmpty(source, former))) this.#endLeases();
  }

  #endLeases(): void {
    const lost = this.#storeLost;
    this.#storeLost = new AbortController();
    const detail = { code: "lease_not_found", retryable: false, outcome: "not_applied" } as const;
    lost.abort(new KvError("The lease has ended: Its store was replaced", detail));
  }

  /**
   * Asks a node for its store. If that is the client's, also tests its quorum with a linearizable
   * read. Returns null if no node responded, or if the response names neither a node nor a cluster.
   */
  async #reportOf(url: string): Promise<QuorumReport | null> {
    const { endpoints, probes } = this.#context;
    const { from = null } = await probes.ask(url, "health") ?? {};
    if (from === null) return null;
    const known = endpoints.stores.foreignSourceOf(url);
    if (known !== undefined) return { url, source: known, lacksQuorum: false };
    // A proxy responds for a node that is down, and a node that is starting has no store yet.
    if (from.nodeId === null && !from.clusterId) return null;
    const read = await probes.ask(url, "quorum");
    return { url, source: from, lacksQuorum: read !== null && showsNoQuorum(read) };
  }
}

/**
 * Whether a linearizable read failed in a way that shows that its node has no quorum. An error
 * about the caller, such as a refused token, or about overload does not show that.
 */
function showsNoQuorum(read: AttemptResult): boolean {
  if (read.kind === "success") return false;
  const { failure } = read;
  return failure.kind !== "responded" || (failure.retryable && failure.code !== "overloaded");
}
