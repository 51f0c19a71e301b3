// Bounds the memory that large responses hold until their clients have read them. Their windows
// together have as much memory as the budget of requests.
//
// - A key, a page or a read of Deno KV is sent whole if three quarters of that memory stay free.
//   Otherwise it is sent in pieces.
// - A response waits if its connection would hold half of the free memory or more. Smaller
//   responses pass it. It fails at its own timeout, or after 60 s.
// - A response is stalled if its client has taken nothing for 5 s. The node evicts it if another
//   needs its window, and the stalled ones hold more than an eighth of the memory.
// - Responses older than 5 s may together pin two copies of the store and one budget (pins.ts).
//   Beyond that the node evicts stalled ones, and then those that pin most.

import { ApiError } from "@raftkv/core/api";
import type { Clock, Timer } from "../host/host.ts";
import { overPinned, type Pin } from "./pins.ts";

/** The window of a response that is sent in pieces: a piece and its copy. */
export const WINDOW_BYTES = 131_072;

/** The time after which a response that waits for a window fails. */
export const WINDOW_WAIT_SECONDS_MAX = 60;

/** The time after which a response whose client takes nothing is stalled, and after which a pin counts. */
export const GRACE_SECONDS = 5;

/** A response that asks for a window. */
export interface WindowRequest {
  /** The memory that it needs at a time. It counts for at most a quarter of the memory of all windows. */
  readonly sizeBytes: number;
  /** The old data that it keeps alive, also while it waits. */
  readonly pin?: Pin | undefined;
  /** Its connection, if that serves many requests at a time. */
  readonly connection?: object | undefined;
  /** The wait ends when its signal aborts. A response that need not wait does not ask for the signal. */
  readonly call?: { readonly signal: AbortSignal };
  /** The longest wait, to about a second, if it is shorter than {@linkcode WINDOW_WAIT_SECONDS_MAX}. */
  readonly waitMsMax?: number;
  /** Whether it takes its window without waiting. */
  readonly overdraws?: boolean;
  /** Ends the response and drops its data. */
  readonly onEvicted: () => void;
}

/** The window of one response. */
export interface ResponseWindow {
  /** Notes that the response waits for its client to take a piece. */
  readonly onBlocked: () => void;
  /** Notes that the client has taken the piece. */
  readonly onTaken: () => void;
  /** Gives the window back. Further calls do nothing. */
  readonly release: () => void;
}

interface OpenResponse {
  readonly sizeBytes: number;
  readonly pin: Pin | undefined;
  readonly connection: object;
  readonly onEvicted: () => void;
  ageSeconds: number;
  /** The time for which it has waited for its client; null if it does not wait. */
  blockedSeconds: number | null;
}

interface Waiter extends PromiseWithResolvers<ResponseWindow> {
  readonly secondsMax: number;
}

/** The windows of a node's responses. One that does not fit waits, and holds up none that fits. */
export class ResponseWindows {
  readonly #sizeBytes: number;
  readonly #clock: Clock;
  readonly #memory: SharedMemory;
  /** The responses that have a window or wait for one, oldest first. */
  readonly #open = new Set<OpenResponse>();
  readonly #waiting = new Map<OpenResponse, Waiter>();
  /** Runs while a response waits, or a pin is about to count. */
  #timer: Timer | null = null;

  constructor(sizeBytes: number, clock: Clock) {
    this.#sizeBytes = sizeBytes;
    this.#clock = clock;
    this.#memory = new SharedMemory(sizeBytes);
  }

  /** Whether any response waits. */
  get isCrowded(): boolean {
    return this.#waiting.size > 0;
  }

  /** Returns a window if memory is plentiful, so that three quarters stay free, and else null. */
  maybeAcquire(request: WindowRequest): ResponseWindow | null {
    if (this.#memory.freeBytes - request.sizeBytes < 0.75 * this.#sizeBytes) return null;
    return this.#grant(this.#add(request));
  }

  /**
   * Waits for a window.
   *
   * @throws {ApiError} `timeout`, or the reason for which the call ends first
   */
  async acquire(request: WindowRequest): Promise<ResponseWindow> {
    const { call, waitMsMax = Infinity, overdraws = false } = request;
    const response = this.#add(request);
    if (overdraws || this.#memory.fits(response)) return this.#grant(response);
    const secondsMax = Math.min(waitMsMax / SECOND_MS, WINDOW_WAIT_SECONDS_MAX);
    const waiter = { ...Promise.withResolvers<ResponseWindow>(), secondsMax };
    this.#waiting.set(response, waiter);
    const signal = call?.signal;
    const onAbort = () => this.#remove(response, signal?.reason);
    if (signal?.aborted) onAbort();
    signal?.addEventListener("abort", onAbort);
    return await waiter.promise.finally(() => signal?.removeEventListener("abort", onAbort));
  }

  #add({ sizeBytes: neededBytes, pin, connection = {}, onEvicted }: WindowRequest): OpenResponse {
    const sizeBytes = Math.ceil(Math.min(neededBytes, this.#sizeBytes / 4));
    const response = { sizeBytes, pin, connection, onEvicted, ageSeconds: 0, blockedSeconds: null };
    this.#open.add(response);
    this.#startTimer();
    return response;
  }

  #grant(response: OpenResponse): ResponseWindow {
    this.#memory.take(response);
    return {
      onBlocked: () => response.blockedSeconds = 0,
      onTaken: () => response.blockedSeconds = null,
      release: () => {
        this.#remove(response);
        this.#admit(this.#waiting);
      },
    };
  }

  #admit(waiting: Iterable<[OpenResponse, Waiter]>): void {
    for (const [response, { resolve }] of waiting) {
      if (!this.#memory.fits(response)) continue;
      this.#waiting.delete(response);
      resolve(this.#grant(response));
    }
  }

  /** Takes the window of a response back, or ends its wait with a failure. */
  #remove(response: OpenResponse, failure?: unknown): void {
    if (!this.#open.delete(response)) return;
    this.#waiting.get(response)?.reject(
      failure ?? new ApiError("timeout", "The node is sending too many large responses."),
    );
    if (!this.#waiting.delete(response)) this.#memory.release(response);
    if (this.#open.size > 1) return;
    this.#timer?.cancel();
    this.#timer = null;
  }

  /** A response that is alone neither waits nor pins too much. */
  #startTimer(): void {
    if (this.#open.size <= 1) return;
    this.#timer ??= this.#clock.setTimer(SECOND_MS, () => this.#onSecond());
  }

  /** Counts timers instead of reading the clock: a pause of the node is no fault of a client. */
  #onSecond(): void {
    this.#timer = null;
    for (const response of this.#open) {
      response.ageSeconds++;
      if (response.blockedSeconds !== null) response.blockedSeconds++;
    }
    this.#limitPins();
    this.#evictStalled();
    for (const [response, { secondsMax }] of this.#waiting) {
      if (response.ageSeconds >= secondsMax) this.#remove(response);
    }
    if (this.isCrowded || !this.#open.values().every(isOld)) this.#startTimer();
  }

  #limitPins(): void {
    for (;;) {
      const pinning = overPinned([...this.#open].filter(isOld), this.#sizeBytes);
      if (pinning.length === 0) return;
      this.#evict(pinning.find(isStalled) ?? pinning[0]!);
    }
  }

  /** Evicts stalled responses, the largest and longest stalled first, while another waits only because of them. */
  #evictStalled(): void {
    const stalled = [...this.#open].filter(isStalled).sort((a, b) =>
      b.sizeBytes - a.sizeBytes || b.blockedSeconds! - a.blockedSeconds!
    );
    while (this.#delayOthers(stalled)) this.#evict(stalled.shift()!);
  }

  /** Whether these hold more than their share, and a waiting response would fit without their windows. */
  #delayOthers(responses: readonly OpenResponse[]): boolean {
    const heldBytes = responses.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    if (heldBytes <= STALLED_SHARE * this.#sizeBytes) return false;
    for (const response of responses) this.#memory.release(response);
    const wouldFit = this.#waiting.keys().some((each) => this.#memory.fits(each));
    for (const response of responses) this.#memory.take(response);
    return wouldFit;
  }

  #evict(response: OpenResponse): void {
    const hasWindow = !this.#waiting.has(response);
    this.#remove(response);
    // The newest go first: those that came with a stalled response are likely to stall too.
    this.#admit([...this.#waiting].reverse());
    if (hasWindow) response.onEvicted();
  }
}

/**
 * Memory of which a connection gets less than half of what is free. So large windows leave space for smaller
 * ones, and a busy connection for others. Network switches call this a dynamic threshold.
 */
class SharedMemory {
  freeBytes: number;
  readonly #heldBytes = new WeakMap<object, number>();

  constructor(sizeBytes: number) {
    this.freeBytes = sizeBytes;
  }

  fits({ sizeBytes, connection }: OpenResponse): boolean {
    return (this.#heldBytes.get(connection) ?? 0) + sizeBytes < this.freeBytes / 2;
  }

  take({ sizeBytes, connection }: OpenResponse): void {
    this.freeBytes -= sizeBytes;
    this.#heldBytes.set(connection, (this.#heldBytes.get(connection) ?? 0) + sizeBytes);
  }

  release({ sizeBytes, connection }: OpenResponse): void {
    this.freeBytes += sizeBytes;
    this.#heldBytes.set(connection, this.#heldBytes.get(connection)! - sizeBytes);
  }
}

function isOld({ ageSeconds }: OpenResponse): boolean {
  return ageSeconds > GRACE_SECONDS;
}

function isStalled({ blockedSeconds }: OpenResponse): boolean {
  return blockedSeconds !== null && blockedSeconds > GRACE_SECONDS;
}

/**
 * The share of the memory that stalled responses may keep. A slow client looks stalled while it reads the
 * megabytes in its socket's buffers, and a burst of other responses must not end its backup.
 */
const STALLED_SHARE = 1 / 8;
const SECOND_MS = 1_000;
