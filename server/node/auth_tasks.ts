// The background tasks of a node that concern access tokens.

import { ANONYMOUS, type AuthChange, authChangeIn, VOUCHED } from "@raftkv/core/kv";
import { isLoopback } from "../config/listen_address.ts";
import type { StoreService } from "../service/services.ts";
import type { NodeServiceOptions } from "./replicated_machine.ts";

type AuthStartupTaskDependencies = Pick<
  StoreService,
  "guard" | "isStopping" | "proposeThen" | "readThen" | "status"
>;
type AuthStartupTaskOptions = Pick<
  NodeServiceOptions<unknown>,
  "config" | "startEntries" | "onEvent"
>;

/**
 * After a restart, makes the guard respect the token changes in the log until the node has applied them.
 * Enables authentication if the node has a root token. Warns if other machines can reach the node without
 * a token.
 */
export class AuthStartupTasks {
  readonly #service: AuthStartupTaskDependencies;
  readonly #options: AuthStartupTaskOptions;
  /**
   * The index of the last auth change in the log that the node found at its start; 0 if there is
   * none. If the store uses auth, a corrupt entry counts as such a change.
   */
  #authIndex = 0;
  #isWarningPending: boolean;
  #isWaiting = false;
  /**
   * The earliest time for the next attempt. A failed attempt triggers another cycle, which would
   * otherwise retry at once.
   */
  #dueMs = -Infinity;

  constructor(
    service: AuthStartupTaskDependencies,
    options: AuthStartupTaskOptions,
  ) {
    this.#service = service;
    this.#options = options;
    const { guard } = service;
    const changes: AuthChange[] = [];
    for (const entry of options.startEntries) {
      const isIntact = "payload" in entry;
      const change = isIntact && entry.kind === "command" ? authChangeIn(entry.payload) : null;
      if (change !== null) changes.push(change);
      // A corrupt entry may be a change of tokens, too.
      if (change !== null || (!isIntact && guard.auth.isUsed)) this.#authIndex = entry.index;
    }
    if (this.#authIndex > 0) guard.pendingAuth = guard.auth.after(changes);
    this.#isWarningPending = !isLoopback(options.config.host);
  }

  /** Called after each cycle of the replica; advances whichever of the tasks are still open. */
  onCycle(nowMs: number): void {
    const { guard, isStopping } = this.#service;
    if (guard.hasPendingAuthChanges && this.#authIndex <= this.#service.status().appliedIndex) {
      guard.pendingAuth = null;
    }
    const mustEnable = this.#mustEnable;
    if (this.#isWaiting || isStopping || !(mustEnable || this.#isWarningPending)) return;
    if (nowMs < this.#dueMs || this.#service.status().leaderId === null) return;
    this.#isWaiting = true;
    this.#dueMs = nowMs + this.#options.config.timing.heartbeatMs;
    // Only the latest state says whether authentication is enabled.
    this.#service.readThen({ consistency: "linearizable" }, REQUEST_TIME_LIMIT, {
      resolve: () => this.#onCaughtUp(),
      reject: this.#onEnd,
    });
  }

  get #mustEnable(): boolean {
    const { guard } = this.#service;
    return guard.hasRootToken && !guard.auth.isEnabled;
  }

  #onCaughtUp(): void {
    const { guard } = this.#service;
    guard.pendingAuth = null;
    if (this.#isWarningPending && !guard.isEnforced) {
      this.#options.onEvent({ kind: "unprotected", lacks: "tokens" });
    }
    this.#isWarningPending = false;
    if (!this.#mustEnable) return this.#onEnd();
    // The command also makes members without a root token require tokens.
    this.#service.proposeThen(
      { kind: "auth", change: { kind: "settings", enabled: true, audit: null } },
      { ...REQUEST_TIME_LIMIT, caller: { ...ANONYMOUS, credential: VOUCHED.root } },
      {
        resolve: ({ kind }) => {
          if (kind !== "refused") this.#options.onEvent({ kind: "auth_enabled" });
          this.#onEnd();
        },
        reject: this.#onEnd,
      },
    );
  }

  readonly #onEnd = (): void => {
    this.#isWaiting = false;
  };
}

const REQUEST_TIME_LIMIT = { timeoutMs: 5_000 };
