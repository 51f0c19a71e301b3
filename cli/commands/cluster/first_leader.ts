// Waits for the first leader of a local cluster, without a token or a certificate.

import type { Timers } from "@raftkv/client";
import { connect, KvError } from "@raftkv/client";
import type { LeaderAnswer } from "@raftkv/core/api";
import { nameOf } from "@raftkv/core/raft";
import { clientTransport } from "../../connect/client_transport.ts";
import { CommandFailure } from "../../failures.ts";
import { describeMsAsSeconds } from "../../parse/units.ts";
import type { PlannedNode } from "./plan.ts";
import type { ClusterEvent } from "./supervisor.ts";

/** The result of waiting for a local cluster's first leader. */
export interface FirstLeaderResult {
  /** The leader. Its URL may be undefined if it is a member that `raftkv cluster` did not start. */
  readonly leader: Omit<LeaderAnswer, "url"> & { readonly url: string | undefined };
  /** Whether a node has asked for a token. */
  readonly needsToken: boolean;
}

/** Enough time for several elections. */
const LEADER_WAIT_MS_MAX = 60_000;

/**
 * Waits until a local cluster has a leader. It asks the nodes, or reads the leader from their logs
 * if they use TLS or the request fails, as when it needs a token.
 */
export class FirstLeaderWaiter implements AsyncDisposable {
  readonly #nodes: readonly PlannedNode[];
  readonly #after: Timers["after"];
  readonly #owned = new AsyncDisposableStack();
  readonly #logged = Promise.withResolvers<FirstLeaderResult["leader"]>();
  /**
   * The ids of the nodes that have started, and not exited for good. Only these are asked, because
   * another cluster may be listening on the port of any other node.
   */
  readonly #running = new Set<string>();
  /** By node id, why the node has exited for good, or why others may reject its credentials. */
  readonly #faults = new Map<string, string>();
  /** The reasons why members cannot be reached, by id. */
  readonly #unreachable = new Map<string, string>();

  constructor(nodes: readonly PlannedNode[], after: Timers["after"]) {
    this.#nodes = nodes;
    this.#after = after;
  }

  /** Records a started node, an elected leader, or a problem that could prevent an election. */
  onEvent(event: ClusterEvent): void {
    if (event.kind === "left_down") {
      this.#running.delete(event.node);
      this.#faults.set(event.node, event.reason);
    }
    if (event.kind !== "report") return;
    const { node, report } = event;
    if (report.event === "started") this.#running.add(node);
    if (report.event === "faulty_credentials") this.#faults.set(node, report.reason);
    if (report.event === "peer_down" || report.event === "peer_unreachable") {
      this.#unreachable.set(report.peer, report.reason);
    }
    if (report.event === "peer_up") this.#unreachable.delete(report.peer);
    if (report.event === "leader_elected") {
      const url = this.#nodes.find(({ id }) => id === nameOf(report.leader))?.url;
      this.#logged.resolve({ id: report.leader, url, term: report.term });
    }
  }

  /**
   * Waits for a leader.
   *
   * @throws {CommandFailure} with the known problems, if none is elected in time
   */
  wait(): Promise<FirstLeaderResult> {
    const timeout = Promise.withResolvers<never>();
    this.#owned.defer(this.#after(LEADER_WAIT_MS_MAX, () => timeout.reject(this.#failure())));
    return Promise.race([this.#find(), timeout.promise]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#owned.disposeAsync();
  }

  async #find(): Promise<FirstLeaderResult> {
    const endpoints = this.#nodes.filter(({ id }) => this.#running.has(id)).map(({ url }) => url);
    const isPlain = endpoints.some((url) => url.startsWith("http:"));
    try {
      const leader = await (isPlain ? this.#ask(endpoints) : this.#logged.promise);
      return { leader, needsToken: false };
    } catch (error) {
      if (!(error instanceof KvError)) throw error;
      return { leader: await this.#logged.promise, needsToken: error.code === "unauthenticated" };
    }
  }

  #ask(endpoints: readonly string[]): Promise<LeaderAnswer> {
    const silent = { env: () => undefined, onHint() {}, onAllRefused() {} };
    const transport = clientTransport({ endpoints, ...silent });
    const client = this.#owned.use(connect({ endpoints, discover: false, ...transport }));
    return client.leader({ timeoutMs: LEADER_WAIT_MS_MAX });
  }

  #failure(): CommandFailure {
    const problems = new Map([...this.#unreachable, ...this.#faults]);
    const message = [
      `No leader was elected within ${describeMsAsSeconds(LEADER_WAIT_MS_MAX)}`,
      ...Array.from(problems, ([id, reason]) => `${id}: ${reason}`),
    ].join("; ");
    return new CommandFailure(message, { code: "no_leader" });
  }
}
