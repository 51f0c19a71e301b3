// The duties of a node about tokens that no request causes.

import { ANONYMOUS, type AuthChange, authChangeIn, STATE_VERSIONS, VOUCHED } from "@raftkv/core/kv";
import { isLoopback } from "../config/listen_address.ts";
import type { ClusterVersion } from "../service/requests/cluster_version.ts";
import type { KvService } from "../service/kv_service.ts";
import type { NodeServiceOptions } from "./node_service.ts";

type AuthTaskOptions = Pick<NodeServiceOptions<unknown>, "config" | "store" | "onEvent">;

/** Holds the guard back after a restart, warns of an open node, and closes the cluster of a root token. */
export class AuthTasks {
  readonly #service: KvService;
  readonly #version: ClusterVersion;
  readonly #options: AuthTaskOptions;
  /** The last change of tokens in the log at the start. */
  #authIndex = 0;
  #owesWarning: boolean;
  #isWaiting = false;

  constructor(service: KvService, version: ClusterVersion, options: AuthTaskOptions) {
    this.#service = service;
    this.#version = version;
    this.#options = options;
    const { guard } = service;
    const { appliedIndex } = service.status();
    const changes: AuthChange[] = [];
    for (const entry of options.store.recovered.entries) {
      if (entry.index <= appliedIndex) continue;
      const isWhole = "payload" in entry;
      const change = isWhole && entry.kind === "command" ? authChangeIn(entry.payload) : null;
      if (change !== null) changes.push(change);
      // A damaged entry may be a change of tokens, too.
      if (change !== null || (!isWhole && guard.auth.isUsed)) this.#authIndex = entry.index;
    }
    if (this.#authIndex > 0) guard.logged = guard.auth.after(changes);
    this.#owesWarning = !isLoopback(options.config.host);
  }

  /** Follows the replica. */
  onTurn(): void {
    const { guard, isStopping } = this.#service;
    if (guard.isBehind && this.#authIndex <= this.#service.status().appliedIndex) {
      guard.logged = null;
    }
    const mustClose = this.#mustClose;
    if (this.#isWaiting || isStopping || !(mustClose || this.#owesWarning)) return;
    if (this.#service.status().leaderId === null) return;
    if (mustClose && this.#version.outdatedMembers().length > 0) return;
    this.#isWaiting = true;
    // Only the latest state says whether the cluster is open.
    this.#service.readThen({ consistency: "linearizable" }, LIMIT, {
      resolve: () => this.#onCaughtUp(),
      reject: this.#onEnd,
    });
  }

  get #mustClose(): boolean {
    const { guard } = this.#service;
    return guard.hasRootToken && !guard.auth.isEnabled;
  }

  #onCaughtUp(): void {
    const { guard } = this.#service;
    guard.logged = null;
    if (this.#owesWarning && !guard.isEnforced) {
      this.#options.onEvent({ kind: "unprotected", lacks: "tokens" });
    }
    this.#owesWarning = false;
    if (!this.#mustClose || !this.#version.isUpgrading()) return this.#close();
    // Closing takes the first revision of a new cluster. Before the upgrade it would get no time, and
    // nobody could tell that the store was empty before it. An upgrade that takes long is not awaited.
    const close = () => this.#close();
    this.#version.await(STATE_VERSIONS.deadlines, LIMIT, { resolve: close, reject: close });
  }

  #close(): void {
    if (!this.#mustClose) return this.#onEnd();
    // Members without the setting are closed, too, by this.
    this.#service.proposeThen(
      { kind: "auth", change: { kind: "settings", enabled: true, audit: null } },
      { ...LIMIT, caller: { ...ANONYMOUS, credential: VOUCHED.root } },
      { resolve: this.#onEnd, reject: this.#onEnd },
    );
  }

  readonly #onEnd = (): void => {
    this.#isWaiting = false;
  };
}

const LIMIT = { timeoutMs: 5_000 };
