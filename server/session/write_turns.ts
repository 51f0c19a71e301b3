// Makes the writes of a session reach the write queue in the order of their arrival. On its way there, a
// write may be parsed in slices, or wait for the latest tokens or for room among the large writes. So the
// next one starts only once it is queued, or has failed. The write queue keeps the order from there on.

import { ApiError } from "@raftkv/core/api";
import type { Timer } from "../host/host.ts";
import { timeout } from "../operations/fields.ts";
import { type StoreService, TIMEOUT_MS_DEFAULT } from "../service/services.ts";
import type { PendingRequest } from "./pending_request.ts";

/** The time between two searches for writes that have waited for their whole timeout. */
const EXPIRY_SWEEP_INTERVAL_MS = 50;

/** Starts the writes of one session one after the other. */
export class WriteTurns {
  readonly #service: StoreService;
  readonly #start: (write: PendingRequest, timeoutMs?: number) => void;
  /** The write that has started, and is not queued yet. */
  #current: PendingRequest | null = null;
  #waiting: { readonly write: PendingRequest; readonly deadlineMs: number }[] = [];
  #isAdvancing = false;
  #timer: Timer | null = null;

  /** @param start Starts a write, with what is left of its timeout if it has waited. */
  constructor(service: StoreService, start: (write: PendingRequest, timeoutMs?: number) => void) {
    this.#service = service;
    this.#start = start;
  }

  /** Starts a write now, or when its turn has come. */
  add(write: PendingRequest): void {
    if (this.#current === null && this.#waiting.length === 0) {
      return this.#start(this.#current = write);
    }
    const { data = TIMEOUT_MS_DEFAULT, success } = timeout.safeParse(write.message.fields.timeout);
    // It will be refused for its timeout, and so needs no turn.
    if (!success) return this.#start(write);
    this.#waiting.push({ write, deadlineMs: write.startMs + data });
    this.#timer ??= this.#sweepLater();
  }

  /** Ends the turn of a write, if it has one. */
  end(write: PendingRequest): void {
    if (write !== this.#current) return;
    this.#current = null;
    // Most writes end their turn before `start` returns.
    if (this.#isAdvancing) return;
    this.#isAdvancing = true;
    for (let next; this.#current === null && (next = this.#waiting.shift());) {
      const leftMs = Math.floor(next.deadlineMs - this.#service.host.clock.nowMs());
      if (leftMs <= 0) this.#expire(next.write);
      else this.#start(this.#current = next.write, leftMs);
    }
    this.#isAdvancing = false;
    if (this.#waiting.length > 0) return;
    this.#timer?.cancel();
    this.#timer = null;
  }

  #sweepLater(): Timer {
    const { clock } = this.#service.host;
    return clock.setTimer(EXPIRY_SWEEP_INTERVAL_MS, () => {
      const nowMs = clock.nowMs();
      const late = this.#waiting.filter(({ deadlineMs }) => deadlineMs <= nowMs);
      this.#waiting = this.#waiting.filter(({ deadlineMs }) => deadlineMs > nowMs);
      this.#timer = this.#waiting.length > 0 ? this.#sweepLater() : null;
      for (const { write } of late) this.#expire(write);
    });
  }

  #expire(write: PendingRequest): void {
    write.reject(new ApiError(this.#service.servingLeaderId === null ? "no_leader" : "overloaded"));
  }
}
