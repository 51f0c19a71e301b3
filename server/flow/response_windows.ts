// Bounds the memory that large responses hold until their clients have read them. Each such
// response first acquires a "window": an allowance of memory. All windows together may be as large
// as the byte budget for requests.
//
// - A key, a page or a read of Deno KV is sent whole if three quarters of that memory stay free.
//   Otherwise it is sent in chunks.
// - A response waits if its connection would hold half of the free memory or more. Smaller
//   responses pass it. It fails at its own timeout, or after 60 s.
// - A response is stalled if its client has taken nothing for 5 s. The node evicts it if another
//   needs its window, and the stalled ones hold more than an eighth of the memory.
// - Responses older than 5 s may together pin one budget, and two copies of a program's state
//   (pins.ts). Beyond that the node evicts stalled ones, and then those that pin most.

import { ApiError } from "@raftkv/core/api";
import type { Clock, Timer } from "../host/host.ts";
import { type PinnedMemory, responsesOverPinLimit } from "./pins.ts";

/** The memory reserved for a response that is sent in chunks: enough for one chunk and its copy. */
export const RESPONSE_MEMORY_WINDOW_BYTES = 131_072;

/** A response fails after it has waited this long for a window of memory. */
export const RESPONSE_MEMORY_WAIT_SECONDS_MAX = 60;

/**
 * A response counts as stalled once its client has read nothing for this long. The old data that a
 * response keeps alive also counts toward the limit only after this time.
 */
export const SLOW_CLIENT_GRACE_SECONDS = 5;

/** A response's request for a window: the memory that it may hold until its client has read it. */
export interface ResponseMemoryRequest {
  /**
   * The memory that the response needs at a time. At most a quarter of the total is charged for it.
   */
  readonly sizeBytes: number;
  /** The old data that the response keeps alive, even while it waits for its window. */
  readonly pin?: PinnedMemory | undefined;
  /**
   * Identifies the response's connection if that is multiplexed, so that its responses share a
   * limit.
   */
  readonly connection?: object | undefined;
  /**
   * The wait ends when `call.signal` aborts. The signal is not accessed unless the response must
   * wait.
   */
  readonly call?: { readonly signal: AbortSignal };
  /** The longest wait, to about a second, if it is shorter than {@linkcode RESPONSE_MEMORY_WAIT_SECONDS_MAX}. */
  readonly waitMsMax?: number;
  /** Whether the response gets its window at once, even if that exceeds the memory limit. */
  readonly overdraws?: boolean;
  /** Called if the node takes the window away. It must end the response and drop its data. */
  readonly onEvicted: () => void;
}

/** The memory that one response has been granted until its client has read it. */
export interface ResponseMemoryGrant {
  /** Records that the response is waiting for its client to read a chunk. */
  readonly onBlocked: () => void;
  /** Records that the client has read the chunk. */
  readonly onTaken: () => void;
  /** Releases the memory. Further calls do nothing. */
  readonly release: () => void;
}

interface OpenResponse {
  readonly sizeBytes: number;
  readonly pin: PinnedMemory | undefined;
  readonly connection: object;
  readonly onEvicted: () => void;
  ageSeconds: number;
  /**
   * How long the response has been waiting for its client to read; null if it is not waiting for
   * that.
   */
  blockedSeconds: number | null;
}

interface Waiter extends PromiseWithResolvers<ResponseMemoryGrant> {
  readonly secondsMax: number;
}

/**
 * Grants memory ("windows") to a node's large responses. A response that does not fit waits,
 * without holding up others that do fit.
 */
export class ResponseMemoryAllocator {
  readonly #sizeBytes: number;
  readonly #clock: Clock;
  readonly #memory: PerConnectionCappedMemoryPool;
  /** The responses that have a window or wait for one, oldest first. */
  readonly #open = new Set<OpenResponse>();
  readonly #waiting = new Map<OpenResponse, Waiter>();
  /**
   * Ticks each second while several responses are open, and one of them waits or is not yet older
   * than `SLOW_CLIENT_GRACE_SECONDS`.
   */
  #timer: Timer | null = null;

  constructor(sizeBytes: number, clock: Clock) {
    this.#sizeBytes = sizeBytes;
    this.#clock = clock;
    this.#memory = new PerConnectionCappedMemoryPool(sizeBytes);
  }

  /** Whether any response waits. */
  get isCrowded(): boolean {
    return this.#waiting.size > 0;
  }

  /** Returns a window if memory is plentiful, so that three quarters stay free, and else null. */
  maybeAcquire(request: ResponseMemoryRequest): ResponseMemoryGrant | null {
    if (this.#memory.freeBytes - request.sizeBytes < 0.75 * this.#sizeBytes) return null;
    return this.#grant(this.#add(request));
  }

  /**
   * Waits for a window.
   *
   * @throws {ApiError} `timeout`, or the reason for which the call ends first
   */
  async acquire(request: ResponseMemoryRequest): Promise<ResponseMemoryGrant> {
    const { call, waitMsMax = Infinity, overdraws = false } = request;
    const response = this.#add(request);
    if (overdraws || this.#memory.fits(response)) return this.#grant(response);
    const secondsMax = Math.min(waitMsMax / SECOND_MS, RESPONSE_MEMORY_WAIT_SECONDS_MAX);
    const waiter = { ...Promise.withResolvers<ResponseMemoryGrant>(), secondsMax };
    this.#waiting.set(response, waiter);
    const signal = call?.signal;
    const onAbort = () => this.#remove(response, signal?.reason);
    if (signal?.aborted) onAbort();
    signal?.addEventListener("abort", onAbort);
    return await waiter.promise.finally(() => signal?.removeEventListener("abort", onAbort));
  }

  #add(
    { sizeBytes: neededBytes, pin, connection = {}, onEvicted }: ResponseMemoryRequest,
  ): OpenResponse {
    const sizeBytes = Math.ceil(Math.min(neededBytes, this.#sizeBytes / 4));
    const response = { sizeBytes, pin, connection, onEvicted, ageSeconds: 0, blockedSeconds: null };
    this.#open.add(response);
    this.#startTimer();
    return response;
  }

  #grant(response: OpenResponse): ResponseMemoryGrant {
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

  /**
   * Starts the timer, unless there is at most one response: that neither waits nor keeps too much
   * alive.
   */
  #startTimer(): void {
    if (this.#open.size <= 1) return;
    this.#timer ??= this.#clock.setTimer(SECOND_MS, () => this.#onSecond());
  }

  /**
   * Ages the responses by a second, and evicts or fails those over a limit. It counts ticks instead
   * of reading the clock, so that a pause of the node is not blamed on a client.
   */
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
    if (this.isCrowded || !this.#open.values().every(isPastGracePeriod)) this.#startTimer();
  }

  #limitPins(): void {
    for (;;) {
      const pinning = responsesOverPinLimit(
        [...this.#open].filter(isPastGracePeriod),
        this.#sizeBytes,
      );
      if (pinning.length === 0) return;
      this.#evict(pinning.find(isStalled) ?? pinning[0]!);
    }
  }

  /** Evicts stalled responses, the largest and longest stalled first, while another waits only because of them. */
  #evictStalled(): void {
    const stalled = [...this.#open].filter(isStalled).sort((a, b) =>
      b.sizeBytes - a.sizeBytes || b.blockedSeconds! - a.blockedSeconds!
    );
    while (this.#areBlockingOthers(stalled)) this.#evict(stalled.shift()!);
  }

  /**
   * Whether these stalled responses hold more than `STALLED_MEMORY_SHARE_MAX` of the memory, and a waiting
   * response would fit without them.
   */
  #areBlockingOthers(responses: readonly OpenResponse[]): boolean {
    const heldBytes = responses.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    if (heldBytes <= STALLED_MEMORY_SHARE_MAX * this.#sizeBytes) return false;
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
 * A pool of memory in which one connection may hold less than half of what is free. Large windows
 * thus leave space for smaller ones, and a busy connection leaves space for others. Network
 * switches call this a dynamic threshold.
 */
class PerConnectionCappedMemoryPool {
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

function isPastGracePeriod({ ageSeconds }: OpenResponse): boolean {
  return ageSeconds > SLOW_CLIENT_GRACE_SECONDS;
}

function isStalled({ blockedSeconds }: OpenResponse): boolean {
  return blockedSeconds !== null && blockedSeconds > SLOW_CLIENT_GRACE_SECONDS;
}

/**
 * The share of the response memory that stalled responses may hold without being evicted to make
 * room for others. A slow client looks stalled while it reads the megabytes in its socket's
 * buffers, and a burst of other responses must not abort its download of a backup.
 */
const STALLED_MEMORY_SHARE_MAX = 1 / 8;
const SECOND_MS = 1_000;
