/**
 * The connections of a listener, and the limits that end them.
 *
 * @module
 */

import type { ListenerLimits } from "../config/connection_limits.ts";
import type { GrpcHandler } from "./grpc.ts";
import type { HttpHandler } from "./message.ts";
import { scheduler } from "../scheduler.ts";
import { BUDGET_BYTES_MAX } from "../config/memory_limits.ts";
import type { ByteBudget } from "../service/byte_budget.ts";

/** The bytes of a connection; a `Deno.Conn` is one. */
export interface ByteStream {
  /** Reads into `space`; null at the end of what the other side sends. */
  read(space: Uint8Array): Promise<number | null>;
  /** Writes some of the bytes, and returns how many. */
  write(bytes: Uint8Array): Promise<number>;
  /** Tells the other side that nothing more comes. */
  closeWrite(): Promise<void>;
  /** Ends the connection at once. */
  close(): void;
}

/** A connection, whatever protocol it speaks. */
export interface Connection {
  /** The time since which it waits for a whole request; infinite while it serves one. */
  readonly waitingSinceMs: number;
  /** The size of the requests that the client has sent in part, and of the responses that it is to take. */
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

/** The time, as precise as the limits need it: to ask the system for each request would cost more. */
export interface Clock {
  /** Monotonic. It stands still while the process is paused, which is no fault of a client. */
  readonly nowMs: number;
  /** The wall clock as the Date header shows it. */
  readonly dateText: string;
}

/** Dependencies of a connection. */
export interface ConnectionOptions {
  readonly handle: HttpHandler;
  /** Handles the calls of gRPC. Without it, they are requests like any other. */
  readonly handleGrpc?: GrpcHandler | undefined;
  readonly limits: ListenerLimits;
  readonly clock: Clock;
  /** Counts bytes of bodies that have arrived. */
  readonly onReceived?: (sizeBytes: number) => void;
  /** The budget in which large requests wait for room. Without it, they are read at once. */
  readonly budget?: ByteBudget | undefined;
}

/** Returns the most bytes that all connections may hold. They have one copy, where work has several. */
export function heldBytesMaxOf(budget: ByteBudget | undefined): number {
  return Math.min(3 * (budget?.sizeBytes ?? Infinity), BUDGET_BYTES_MAX);
}

/** Writes all bytes. */
export async function writeAll(stream: ByteStream, bytes: Uint8Array): Promise<void> {
  let written = await stream.write(bytes);
  while (written < bytes.length) written += await stream.write(bytes.subarray(written));
}

/** Ends a connection at once, if it has not ended. */
export function end(stream: ByteStream): void {
  try {
    stream.close();
  } catch {
    // The runtime refuses to close a connection twice.
  }
}

/** The open connections. */
export class Connections implements Clock {
  readonly #connections = new Set<Connection>();
  readonly #timer: ReturnType<typeof setInterval>;
  readonly #tickMs: number;
  readonly #heldBytesMax: number;
  #tickedMs = performance.now();
  #isExpiring = false;
  /** The bytes of bodies that have arrived since the last check of memory. */
  #uncheckedBytes = 0;
  #onEmpty: () => void = () => {};
  nowMs = 0;
  dateText = new Date().toUTCString();

  /** @param limitMsMin The shortest time limit of a connection. */
  constructor(limitMsMin: number, budget?: ByteBudget) {
    this.#heldBytesMax = heldBytesMaxOf(budget);
    this.#tickMs = Math.min(TICK_MS_MAX, limitMsMin / 4);
    this.#timer = setInterval(() => this.#onTick(), this.#tickMs);
  }

  /** The number of open connections. */
  get size(): number {
    return this.#connections.size;
  }

  /** Adds a connection. */
  add(connection: Connection): void {
    this.#connections.add(connection);
  }

  /** Removes a connection that has ended. */
  delete(connection: Connection): void {
    this.#connections.delete(connection);
    if (this.size === 0) this.#onEmpty();
  }

  /** Counts bytes of bodies. A fast network brings more between two ticks than the limit allows. */
  readonly onReceived = (sizeBytes: number): void => {
    if ((this.#uncheckedBytes += sizeBytes) >= this.#heldBytesMax / 16) this.#limitHeld();
  };

  /** Closes the connection that has waited longest for a request. Returns whether any was waiting. */
  evict(): boolean {
    let oldest: Connection | undefined;
    for (const connection of this.#connections) {
      if (connection.waitingSinceMs < (oldest?.waitingSinceMs ?? Infinity)) oldest = connection;
    }
    if (oldest === undefined) return false;
    oldest.terminate();
    this.delete(oldest);
    return true;
  }

  /** Closes all connections, at the latest after `waitMsMax`. */
  async close(waitMsMax: number): Promise<void> {
    for (const connection of this.#connections) connection.close();
    if (this.size > 0) {
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, waitMsMax);
        this.#onEmpty = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
    clearInterval(this.#timer);
    for (const connection of this.#connections) connection.terminate();
  }

  #onTick(): void {
    const passedMs = performance.now() - this.#tickedMs;
    this.#tickedMs += passedMs;
    this.nowMs += Math.min(passedMs, 2 * this.#tickMs);
    this.dateText = new Date().toUTCString();
    if (!this.#isExpiring) void this.#expireAll();
    this.#limitHeld();
  }

  /** Ends the connections that are due, a few in each turn: clients that came together are due together. */
  async #expireAll(): Promise<void> {
    this.#isExpiring = true;
    let count = 0;
    for (const connection of this.#connections) {
      if (connection.deadlineMs >= this.nowMs) continue;
      connection.expire();
      if (++count % EXPIRIES_IN_A_TURN === 0) await scheduler.pause();
    }
    this.#isExpiring = false;
  }

  /** Disconnects the clients that have stalled for longest, if all take too much memory. */
  #limitHeld(): void {
    this.#uncheckedBytes = 0;
    const holding = [...this.#connections].filter(({ heldBytes }) => heldBytes > 0);
    let sumBytes = 0;
    for (const connection of holding.sort((a, b) => b.deadlineMs - a.deadlineMs)) {
      sumBytes += connection.heldBytes;
      if (sumBytes > this.#heldBytesMax) connection.terminate();
    }
  }
}

const EXPIRIES_IN_A_TURN = 2;
const TICK_MS_MAX = 1_000;
