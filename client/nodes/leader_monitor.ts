// Tells the attempts that wait for a silent leader once the cluster has elected another one. A dead
// host closes no connection, so they would otherwise wait for their whole hedging delay.

import type { Discovery } from "./discovery.ts";
import type { EndpointPicker } from "./endpoint_picker.ts";
import type { Timers } from "../time/timers.ts";

/**
 * How long the leader must be silent before the other nodes are pinged. With the default timing,
 * they need about as long to elect a new leader.
 */
export const SILENCE_BEFORE_PINGS_MS = 550;
/** The factor by which the leader's silence must grow before the other nodes are pinged again. */
const PING_BACKOFF_FACTOR = 1.25;

interface LeaderMonitorContext {
  readonly timers: Timers;
  readonly endpoints: EndpointPicker;
  readonly discovery: Discovery;
}

/**
 * An attempt that may be hedged, and that wants to know when the leader that it waits for is replaced.
 */
export interface MonitoredAttempt {
  readonly endpoint: string;
  /** Called when another node reports a new leader. */
  readonly onNewLeader: () => void;
}

/** The attempts that wait for one leader. */
interface AttemptsAwaitingLeader {
  readonly endpoint: string;
  readonly leaderId: string;
  readonly attempts: Set<MonitoredAttempt>;
  /** The time of the leader's last response, or else the start of the first waiting attempt. */
  heardMs: number;
  cancel?: () => void;
}

/**
 * Notices when a leader that attempts are waiting for is silent and has been replaced, and tells them.
 */
export class LeaderMonitor {
  readonly #context: LeaderMonitorContext;
  readonly #waiting = new Map<string, AttemptsAwaitingLeader>();

  constructor(context: LeaderMonitorContext) {
    this.#context = context;
  }

  /**
   * Starts to monitor an attempt that may be hedged, if it goes to the current leader.
   *
   * @param heardMs The time since which the attempt's node has been silent.
   */
  onSent(attempt: MonitoredAttempt, heardMs: number): void {
    const { endpoint } = attempt;
    const { leaderId, leaderUrl } = this.#context.endpoints;
    if (leaderId === null || endpoint !== leaderUrl) return;
    let waiting = this.#waiting.get(endpoint);
    if (waiting === undefined) {
      waiting = { endpoint, leaderId, attempts: new Set(), heardMs };
      this.#waiting.set(endpoint, waiting);
      this.#check(waiting);
    }
    waiting.attempts.add(attempt);
  }

  /** Records a response to an attempt, which need not be a monitored one. */
  onResponse(endpoint: string, nowMs: number): void {
    const waiting = this.#waiting.get(endpoint);
    if (waiting !== undefined) waiting.heardMs = nowMs;
  }

  /** Records that an attempt has ended, or no longer needs to learn of a new leader. */
  onEnded(attempt: MonitoredAttempt, { hasResponse }: { hasResponse: boolean }): void {
    const { endpoint } = attempt;
    const waiting = this.#waiting.get(endpoint);
    if (waiting === undefined) return;
    if (hasResponse) waiting.heardMs = this.#context.timers.nowMs();
    waiting.attempts.delete(attempt);
    if (waiting.attempts.size > 0) return;
    waiting.cancel?.();
    this.#waiting.delete(endpoint);
  }

  #check(waiting: AttemptsAwaitingLeader): void {
    const { timers } = this.#context;
    const silenceMs = timers.nowMs() - waiting.heardMs;
    const isSilent = silenceMs >= SILENCE_BEFORE_PINGS_MS;
    const nextMs = isSilent ? silenceMs * PING_BACKOFF_FACTOR : SILENCE_BEFORE_PINGS_MS;
    waiting.cancel = timers.after(Math.ceil(nextMs - silenceMs), () => this.#check(waiting));
    if (isSilent) this.#askOthers(waiting);
  }

  #askOthers({ endpoint, leaderId, attempts }: AttemptsAwaitingLeader): void {
    const { endpoints, discovery } = this.#context;
    for (const other of endpoints.responsiveUrls.filter((url) => url !== endpoint)) {
      void discovery.ping(other).then(() => {
        const isReplaced = endpoints.leaderId !== null && endpoints.leaderId !== leaderId;
        if (isReplaced) attempts.forEach((attempt) => attempt.onNewLeader());
      });
    }
  }
}
