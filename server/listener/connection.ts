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
export interface CoarseClock {
  /** Monotonic. It stands still while the process is paused, which is no fault of a client. */
  readonly nowMs: number;
  /** The wall clock as the Date header shows it. */
  readonly dateText: string;
}

/** Dependencies of a connection. */
export interface ConnectionOptions {
  readonly host: Host;
  readonly handle: HttpHandler;
  /** Handles the calls of gRPC. Without it, they are requests like any other. */
  readonly handleGrpc?: GrpcHandler | undefined;
  readonly limits: ListenerLimits;
  readonly clock: CoarseClock;
  readonly admit: Admit;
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
export class Connections implements CoarseClock {
  readonly #connections = new Set<Connection>();
  /** Those of them that are in the port's reserve. */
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
    this.dateText = dateTextOf(host.clock);
    this.#heldBytesMax = heldBytesMaxOf(budget);
    this.#tickMs = Math.min(TICK_MS_MAX, limitMsMin / 4);
    this.#timer = repeat(host.clock, this.#tickMs, () => this.#onTick());
  }

  /** The number of open connections. */
  get size(): number {
    return this.#connections.size;
  }

  /** The number of those in the port's reserve. */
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

  /** Counts bytes of bodies. A fast network brings more between two ticks than the limit allows. */
  readonly onReceived = (sizeBytes: number): void => {
    if ((this.#uncheckedBytes += sizeBytes) >= this.#heldBytesMax / 16) this.#limitHeld();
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
    this.dateText = dateTextOf(this.#host.clock);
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
      if (++count % EXPIRIES_IN_A_TURN === 0) await this.#host.scheduler.pause();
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

function dateTextOf(clock: Clock): string {
  return new Date(clock.dateMs()).toUTCString();
}

const EXPIRIES_IN_A_TURN = 2;
const TICK_MS_MAX = 1_000;
