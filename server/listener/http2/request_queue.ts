// Decides when the requests of one HTTP/2 connection reach their handlers.
//
// They wait in one line, with only their headers decoded. While the connection has free handlers, it asks
// the node's admission control for a turn for the first of them. Probes and renewals have a line and a
// few handlers of their own.

import {
  HANDLERS_MAX,
  REQUEST_COST,
  REQUESTS_IN_A_TURN,
  URGENT_HANDLERS_MAX,
} from "../../flow/limits.ts";
import type { ConnectionOptions } from "../connection.ts";
import { isOfLease, isUrgent } from "../urgent_paths.ts";
import type { Http2Stream } from "./stream.ts";

/** The requests of one priority class. */
interface Line {
  /** The time of arrival of each waiting request. */
  readonly waiting: Map<Http2Stream, number>;
  /** The time since which it has not been empty. */
  sinceMs: number;
  /** A handler whose client has reset its stream is not free yet. */
  freeHandlers: number;
  isAwaitingTurn: boolean;
}

/** Starts the handlers of one connection, a bounded number at a time. */
export class RequestQueue {
  readonly #options: Pick<ConnectionOptions, "host" | "admit">;
  readonly #usual = lineWith(HANDLERS_MAX);
  readonly #urgent = lineWith(URGENT_HANDLERS_MAX);
  /** The grants and revocations of leases that have not begun. No renewal overtakes them. */
  readonly #ofLeases = new Set<Http2Stream>();
  /** The time of the requests that have arrived since the last `dispatch`; null without any. */
  #arrivalMs: number | null = null;

  constructor(options: Pick<ConnectionOptions, "host" | "admit">) {
    this.#options = options;
  }

  /** Takes a new request. The next `dispatch` may start it. */
  add(stream: Http2Stream): void {
    const nowMs = this.#arrivalMs ??= this.#options.host.clock.nowMs();
    if (isUrgent(stream.path)) stream.overtakes = this.#ofLeases.size === 0;
    else if (isOfLease(stream.path)) this.#ofLeases.add(stream);
    const line = stream.overtakes ? this.#urgent : this.#usual;
    if (line.waiting.size === 0) line.sinceMs = nowMs;
    line.waiting.set(stream, nowMs);
  }

  /** Forgets a request whose stream is closed. */
  delete(stream: Http2Stream): void {
    this.#usual.waiting.delete(stream);
    this.#urgent.waiting.delete(stream);
    this.#ofLeases.delete(stream);
  }

  /** Forgets all waiting requests. */
  clear(): void {
    this.#usual.waiting.clear();
    this.#urgent.waiting.clear();
  }

  /** Starts the handlers of the waiting requests, now or in their turn. */
  dispatch(): void {
    // One probe or renewal shares the turn of its read. A second turn would come behind all new watches.
    const urgent = this.#urgent;
    if (!urgent.isAwaitingTurn && startableIn(urgent) > 0) this.#start(urgent, 1);
    this.#serve(urgent);
    this.#serve(this.#usual);
    this.#arrivalMs = null;
  }

  #serve(line: Line): void {
    for (let count; !line.isAwaitingTurn && (count = startableIn(line)) > 0;) {
      const turn = this.#options.admit(count * REQUEST_COST);
      if (turn === null) this.#start(line, count);
      else void this.#startInTurn(line, count, turn);
    }
  }

  async #startInTurn(line: Line, count: number, turn: Promise<void>): Promise<void> {
    line.isAwaitingTurn = true;
    await turn;
    line.isAwaitingTurn = false;
    this.#start(line, count);
    this.#serve(line);
  }

  /** Starts no more requests than their turn has paid for. */
  #start(line: Line, count: number): void {
    const nowMs = this.#arrivalMs ?? this.#options.host.clock.nowMs();
    const onResponded = () => {
      line.freeHandlers++;
      this.#serve(line);
    };
    for (const [stream, arrivalMs] of line.waiting) {
      if (count-- === 0) return;
      this.delete(stream);
      line.freeHandlers--;
      stream.respond({ waitedMs: nowMs - arrivalMs, standingMs: nowMs - line.sinceMs })
        .then(onResponded);
    }
  }
}

function lineWith(freeHandlers: number): Line {
  return { waiting: new Map(), sinceMs: 0, freeHandlers, isAwaitingTurn: false };
}

function startableIn({ waiting, freeHandlers }: Line): number {
  return Math.min(waiting.size, freeHandlers, REQUESTS_IN_A_TURN);
}
