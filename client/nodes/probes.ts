// Probes: the background requests for health, members and quorum that a client sends on its own behalf.

import type { Attempt, AttemptResult, SendAttempt } from "../connection/attempt.ts";
import { PROBE_TIMEOUT_MS } from "../connection/limits.ts";
import { RequestScope } from "../time/request_scope.ts";
import { sharesWorkBetweenRequests, type Timers } from "../time/timers.ts";

const PROBE_REQUESTS = {
  health: { operation: { op: "health", fields: {} } },
  ping: { operation: { op: "health", fields: {} }, mayPing: true },
  members: { operation: { op: "members", fields: { consistency: "stale" } } },
  quorum: { operation: { op: "members", fields: {} } },
} as const satisfies Record<string, ProbeRequest>;

type ProbeRequest = Pick<Attempt, "operation" | "mayPing">;

interface ProbesContext {
  readonly send: SendAttempt;
  readonly timers: Timers;
  /** Aborted when the client is closed. */
  readonly closed: AbortSignal;
  /** Called with the result of each `health` or `ping` probe. */
  readonly onHealth: (endpoint: string, result: AttemptResult) => void;
}

/** Sends the client's background probes, with at most one of each kind in flight per endpoint. */
export class Probes {
  readonly #context: ProbesContext;
  readonly #underWay = new Map<string, Promise<AttemptResult | null>>();

  constructor(context: ProbesContext) {
    this.#context = context;
  }

  /**
   * Sends a probe, or joins the same one if it is in flight. Resolves to null if the client is closed.
   */
  ask(endpoint: string, probe: keyof typeof PROBE_REQUESTS): Promise<AttemptResult | null> {
    const asking = this.underWay(endpoint, probe) ??
      this.#send(endpoint, PROBE_REQUESTS[probe]).then((result) => {
        this.#underWay.delete(`${probe} ${endpoint}`);
        if (result !== null && PROBE_REQUESTS[probe].operation.op === "health") {
          this.#context.onHealth(endpoint, result);
        }
        return result;
      });
    if (sharesWorkBetweenRequests()) this.#underWay.set(`${probe} ${endpoint}`, asking);
    return asking;
  }

  /** Returns the pending result of a probe that is in flight; undefined if there is none. */
  underWay(
    endpoint: string,
    probe: keyof typeof PROBE_REQUESTS,
  ): Promise<AttemptResult | null> | undefined {
    return this.#underWay.get(`${probe} ${endpoint}`);
  }

  /** Resolves when the probes that are now in flight have ended. */
  async settled(): Promise<void> {
    await Promise.all(this.#underWay.values());
  }

  async #send(endpoint: string, probe: ProbeRequest): Promise<AttemptResult | null> {
    const { send, timers, closed } = this.#context;
    if (closed.aborted) return null;
    const scope = new RequestScope(timers, PROBE_TIMEOUT_MS, [closed]);
    try {
      const remainingMs = () => scope.remainingMs;
      const attempt = { ...probe, request: "read", remainingMs, isBackground: true } as const;
      return await scope.limit(
        PROBE_TIMEOUT_MS,
        (signal) => send(endpoint, { ...attempt, signal }),
      );
    } catch {
      // The client was closed.
      return null;
    } finally {
      scope.dispose();
    }
  }
}
