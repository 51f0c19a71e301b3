// The part of the allowance that large responses hold until they are sent.
//
// A response asks once for all that it needs, and waits only for other responses. So it cannot be in a
// deadlock with them, or with requests that wait for the allowance.

import { ApiError } from "@raftkv/core/api";
import type { Clock, Timer } from "../host/host.ts";

/** A response that asks for room. */
export interface RoomRequest {
  /** The memory that it needs while it is sent. It counts for at most half of all room. */
  readonly sizeBytes: number;
  /** Its connection, if that serves many requests at a time. */
  readonly connection?: object | undefined;
  /** The wait ends when its signal aborts. A response that need not wait does not ask for the signal. */
  readonly call?: { readonly signal: AbortSignal };
  /** The longest wait, to about a second, if it is shorter than {@linkcode ROOM_WAIT_SECONDS_MAX}. */
  readonly waitMsMax?: number;
  /** Ends the response: its client has stopped reading while others wait. */
  readonly onEvicted: () => void;
}

/** The room of one response. */
export interface Room {
  /** Notes that the response waits for its client to take a piece. */
  readonly onBlocked: () => void;
  /** Notes that the client has taken the piece. */
  readonly onTaken: () => void;
  /** Gives the room back. Further calls do nothing. */
  readonly release: () => void;
}

/** The budget that the room is a part of. */
interface Budget {
  readonly sizeBytes: number;
  take(sizeBytes: number): void;
  release(sizeBytes: number): void;
}

interface Place {
  readonly sizeBytes: number;
  readonly connection: object;
  readonly onEvicted: () => void;
  /** The seconds for which it has waited for its client while others waited; null if it does not wait. */
  blockedSeconds: number | null;
}

interface Waiter {
  readonly admit: () => void;
  readonly refuse: (reason: unknown) => void;
  secondsLeft: number;
}

/** The time after which a response that waits for room fails. */
export const ROOM_WAIT_SECONDS_MAX = 60;

/** The time for which a client may take nothing of its response while others wait. */
export const BLOCKED_SECONDS_MAX = 5;

/** Gives responses room in the order of their arrival. One connection gets at most half of it. */
export class ResponseRoom {
  readonly #budget: Budget;
  readonly #clock: Clock;
  readonly #sizeBytes: number;
  #usedBytes = 0;
  readonly #usedBytesOf = new Map<object, number>();
  readonly #holders = new Set<Place>();
  readonly #waiting = new Map<Place, Waiter>();
  /** Runs while any response waits. */
  #timer: Timer | null = null;

  /** Creates a room of a third of the budget. Large requests are read while half of the budget is free. */
  constructor(budget: Budget, clock: Clock) {
    this.#budget = budget;
    this.#clock = clock;
    this.#sizeBytes = 2 * Math.floor(budget.sizeBytes / 6);
  }

  /** Whether any response waits. */
  get isCrowded(): boolean {
    return this.#waiting.size > 0;
  }

  /** Returns room if the response need not wait for it, and else null. */
  maybeAcquire(request: RoomRequest): Room | null {
    const place = this.#placeOf(request);
    this.#waiting.set(place, { admit: IGNORE, refuse: IGNORE, secondsLeft: 0 });
    this.#admit();
    if (this.#holders.has(place)) return this.#roomOf(place);
    this.#refuse(place, null);
    return null;
  }

  /**
   * Waits for room.
   *
   * @throws {ApiError} `timeout`, or the reason for which the call ends first
   */
  async acquire(request: RoomRequest): Promise<Room> {
    const { call, waitMsMax = Infinity } = request;
    const place = this.#placeOf(request);
    const { promise, resolve: admit, reject: refuse } = Promise.withResolvers<void>();
    const secondsLeft = Math.min(waitMsMax / SECOND_MS, ROOM_WAIT_SECONDS_MAX);
    this.#waiting.set(place, { admit, refuse, secondsLeft });
    this.#admit();
    const signal = this.#waiting.has(place) ? call?.signal : undefined;
    const onAbort = () => this.#refuse(place, signal?.reason);
    if (signal?.aborted) onAbort();
    signal?.addEventListener("abort", onAbort);
    try {
      await promise;
    } finally {
      signal?.removeEventListener("abort", onAbort);
    }
    return this.#roomOf(place);
  }

  #placeOf({ sizeBytes: neededBytes, connection = {}, onEvicted }: RoomRequest): Place {
    const sizeBytes = Math.min(Math.ceil(neededBytes), this.#sizeBytes / 2);
    return { sizeBytes, connection, onEvicted, blockedSeconds: null };
  }

  #roomOf(place: Place): Room {
    return {
      onBlocked: () => place.blockedSeconds = 0,
      onTaken: () => place.blockedSeconds = null,
      release: () => this.#release(place),
    };
  }

  #admit(): void {
    for (const [place, { admit }] of this.#waiting) {
      const ownBytes = (this.#usedBytesOf.get(place.connection) ?? 0) + place.sizeBytes;
      if (ownBytes > this.#sizeBytes / 2) continue;
      if (this.#usedBytes + place.sizeBytes > this.#sizeBytes) break;
      this.#waiting.delete(place);
      this.#holders.add(place);
      this.#usedBytesOf.set(place.connection, ownBytes);
      this.#usedBytes += place.sizeBytes;
      this.#budget.take(place.sizeBytes);
      admit();
    }
    if (this.isCrowded) this.#timer ??= this.#clock.setTimer(SECOND_MS, () => this.#onSecond());
    else {
      this.#timer?.cancel();
      this.#timer = null;
    }
  }

  #release(place: Place): void {
    if (!this.#holders.delete(place)) return;
    const { connection, sizeBytes } = place;
    const ownBytes = (this.#usedBytesOf.get(connection) ?? 0) - sizeBytes;
    if (ownBytes > 0) this.#usedBytesOf.set(connection, ownBytes);
    else this.#usedBytesOf.delete(connection);
    this.#usedBytes -= sizeBytes;
    this.#budget.release(sizeBytes);
    this.#admit();
  }

  #refuse(place: Place, reason: unknown): void {
    this.#waiting.get(place)?.refuse(reason);
    this.#waiting.delete(place);
    this.#admit();
  }

  /** Counts timers instead of reading the clock: a pause of the node is no fault of a client. */
  #onSecond(): void {
    this.#timer = null;
    for (const place of this.#holders) {
      if (place.blockedSeconds === null || ++place.blockedSeconds <= BLOCKED_SECONDS_MAX) continue;
      place.onEvicted();
      this.#release(place);
    }
    for (const [place, waiter] of this.#waiting) {
      if (--waiter.secondsLeft > 0) continue;
      this.#waiting.delete(place);
      waiter.refuse(new ApiError("timeout", "The node is sending too many large responses."));
    }
    this.#admit();
  }
}

const SECOND_MS = 1_000;
const IGNORE = () => {};
