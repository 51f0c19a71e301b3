// The connections of a listener, and the limits that end them.

import type { ListenerLimits } from "../config/connection_limits.ts";
import type { GrpcHandler } from "./grpc.ts";
import type { HttpHandler } from "./message.ts";
import { BUDGET_BYTES_MAX } from "../config/memory_limits.ts";
import type { Admit, ByteBudget } from "../flow/mod.ts";
import { repeat } from "../host/clock.ts";
import type { ByteStream, Clock, Host, Timer } from "../host/host.ts";

/** A connection, whatever protocol it speaks. */
export interface Connection {
  /**
   * Since when the connection has been waiting for a complete request; `Infinity` while it serves one.
   */
  readonly waitingSinceMs: number;
  /**
   * The connection's share of the memory limit: partly received requests and, for HTTP, responses
   * that the client has not read yet. It is 0 for a link between peers.
   */
  readonly heldBytes: number;
  /** The time after which {@linkcode Connection.expire} is due. */
  readonly deadlineMs: number;
  /** Ends a connection whose client exceeds a time limit. */
  expire(): void;
  /** Ends the connection after the responses to the requests that have arrived. */
  close(): void;
  /** Ends the connection at once. */
  terminate(): void;
}

/**
 * A cached clock that is precise enough for connection timeouts. Asking the system for the time at
 * each request would cost more.
 */
export interface CoarseClock {
  /**
   * Monotonic time. It stands still while the process is paused, so that a pause does not make
   * clients time out.
   */
  readonly nowMs: number;
  /** The wall clock as the Date header shows it. */
  readonly dateText: string;
}

/** Dependencies of a connection. */
export interface ConnectionOptions {
  readonly host: Host;
  readonly handle: HttpHandler;
  /** Handles gRPC calls. Without it, they are treated as ordinary HTTP requests. */
  readonly handleGrpc?: GrpcHandler | undefined;
  readonly limits: ListenerLimits;
  readonly clock: CoarseClock;
  readonly admit: Admit;
  /** Counts bytes of bodies that have arrived. */
  readonly onReceived?: (sizeBytes: number) => void;
  /**
   * The memory budget for which large requests wait before they are read. Without it, they are read
   * at once.
   */
  readonly budget?: ByteBudget | undefined;
}

/**
 * Returns the most bytes that all connections together may hold: three times the budget, but at most
 * `BUDGET_BYTES_MAX`. A connection holds only one copy of a request, while processing it takes several.
 */
export function allConnectionsBytesMax(budget: ByteBudget | undefined): number {
  return Math.min(3 * (budget?.sizeBytes ?? Infinity), BUDGET_BYTES_MAX);
}

/** Writes all bytes to a stream, even if that takes several writes. */
export async function writeAll(stream: ByteStream, bytes: Uint8Array): Promise<void> {
  let written = await stream.write(bytes);
  while (written < bytes.length) written += await stream.write(bytes.subarray(written));
}

/** Ends a connection at once, if it has not ended. */
export function closeQuietly(stream: ByteStream): void {
  try {
    stream.close();
  } catch {
    // The runtime refuses to close a connection twice.
  }
}

/**
 * The set of open connections. It enforces their deadlines and their total memory, and is their
 * coarse clock.
 */
export class OpenConnections implements CoarseClock {
  readonly #connections = new Set<Connection>();
  /** The connections that were admitted to the port's reserve, beyond the limit (port_reserve.ts). */
  readonly #inReserve = new Set<Connection>();
  readonly #host: Host;
  readonly #timer: Pick<Timer, "cancel">;
  readonly #tickMs: number;
  readonly #heldBytesMax: number;
  #tickedMs: number;
  #isExpiring = false;
  /** The bytes of bodies that have arrived since the last check of memory. */
  #uncheckedBytes = 0;
  #onEmpty: () => void = () => {};
  nowMs = 0;
  dateText: string;

  /** @param options `limitMsMin` is the shortest time limit of a connection. */
  constructor(
    host: Host,
    { limitMsMin, budget }: {
      readonly limitMsMin: number;
      readonly budget?: ByteBudget | undefined;
    },
  ) {
    this.#host = host;
    this.#tickedMs = host.clock.nowMs();
    this.dateText = httpDateText(host.clock);
    this.#heldBytesMax = allConnectionsBytesMax(budget);
    this.#tickMs = Math.min(DEADLINE_CHECK_INTERVAL_MS_MAX, limitMsMin / 4);
    this.#timer = repeat(host.clock, this.#tickMs, () => this.#onTick());
  }

  get size(): number {
    return this.#connections.size;
  }

  /** The number of open connections in the port's reserve. */
  get sizeInReserve(): number {
    return this.#inReserve.size;
  }

  add(connection: Connection, isInReserve = false): void {
    this.#connections.add(connection);
    if (isInReserve) this.#inReserve.add(connection);
  }

  /** Removes a connection that has ended. */
  delete(connection: Connection): void {
    this.#connections.delete(connection);
    this.#inReserve.delete(connection);
    if (this.size === 0) this.#onEmpty();
  }

  /**
   * Counts received body bytes, and checks the memory limit early if there are many. A fast network
   * can deliver more than the limit between two ticks.
   */
  readonly onReceived = (sizeBytes: number): void => {
    if ((this.#uncheckedBytes += sizeBytes) >= this.#heldBytesMax / 16) this.#enforceMemoryLimit();
  };

  /** Returns the connection outside the reserve that has waited longest for a request, if any waits. */
  longestWaiting(): Connection | undefined {
    let oldest: Connection | undefined;
    for (const connection of this.#connections) {
      const isOlder = connection.waitingSinceMs < (oldest?.waitingSinceMs ?? Infinity);
      if (isOlder && !this.#inReserve.has(connection)) oldest = connection;
    }
    return oldest;
  }

  /** Ends a connection, and stops counting it at once. */
  evict(connection: Connection | undefined): void {
    if (connection === undefined) return;
    connection.terminate();
    this.delete(connection);
  }

  /** Closes all connections, at the latest after `waitMsMax`. */
  async close(waitMsMax: number): Promise<void> {
    for (const connection of this.#connections) connection.close();
    if (this.size > 0) {
      await new Promise<void>((resolve) => {
        const timer = this.#host.clock.setTimer(waitMsMax, resolve);
        this.#onEmpty = () => {
          timer.cancel();
          resolve();
        };
      });
    }
    this.#timer.cancel();
    for (const connection of this.#connections) connection.terminate();
  }

  #onTick(): void {
    const passedMs = this.#host.clock.nowMs() - this.#tickedMs;
    this.#tickedMs += passedMs;
    this.nowMs += Math.min(passedMs, 2 * this.#tickMs);
    this.dateText = httpDateText(this.#host.clock);
    if (!this.#isExpiring) void this.#expireAll();
    this.#enforceMemoryLimit();
  }

  /**
   * Expires the connections whose deadline has passed, a few in each event-loop turn. Clients that
   * connected together also expire together.
   */
  async #expireAll(): Promise<void> {
    this.#isExpiring = true;
    let count = 0;
    for (const connection of this.#connections) {
      if (connection.deadlineMs >= this.nowMs) continue;
      connection.expire();
      if (++count % CONNECTIONS_EXPIRED_PER_STEP === 0) await this.#host.scheduler.pause();
    }
    this.#isExpiring = false;
  }

  /**
   * If all connections together hold too much memory, disconnects those with the earliest
   * deadlines, which have stalled for longest.
   */
  #enforceMemoryLimit(): void {
    this.#uncheckedBytes = 0;
    const holding = [...this.#connections].filter(({ heldBytes }) => heldBytes > 0);
    let sumBytes = 0;
    for (const connection of holding.sort((a, b) => b.deadlineMs - a.deadlineMs)) {
      sumBytes += connection.heldBytes;
      if (sumBytes > this.#heldBytesMax) connection.terminate();
    }
  }
}

function httpDateText(clock: Clock): string {
  return new Date(clock.dateMs()).toUTCString();
}

const CONNECTIONS_EXPIRED_PER_STEP = 2;
const DEADLINE_CHECK_INTERVAL_MS_MAX = 1_000;
