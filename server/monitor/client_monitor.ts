// Tells who causes a node's load: the requests, connections and watches of each client.
//
// A client is a token, else a verified certificate, else an address. Only requests are counted as
// they come. A report reads connections and watches from the parts that own them, so no count can
// outlive its object.

import type { TypeOf } from "@raftkv/core/api";
import { ANONYMOUS, type Caller, commonNameOf } from "@raftkv/core/kv";
import { ownerOf } from "../flow/mod.ts";
import type { Clock } from "../host/host.ts";

/** The fields of a caller that tell its client. */
export type Sender = Pick<Caller, "credential" | "address">;

/** An open connection. It belongs to the last credential that one of its requests has shown. */
export interface ClientConnection extends Sender {
  credential: string;
}

/** A stream with watches. */
export interface WatchOwner {
  readonly caller: Sender;
  countWatches(): number;
}

/** Dependencies of the monitor. */
export interface ClientMonitorOptions {
  readonly clock: Pick<Clock, "nowMs">;
  /** Returns the name of a caller's token, if that is valid. */
  readonly tokenNameOf: (caller: Caller) => string | undefined;
}

type Row = { -readonly [Field in keyof TypeOf<"ClientLoad">]: TypeOf<"ClientLoad">[Field] };

/** The length of a period. A rate covers the last complete one, and the present one. */
const PERIOD_MS = 5_000;
/** The most clients whose requests a period counts apart. */
export const COUNTERS_MAX = 2_048;
/** A report names so many of the first clients by each figure: a leak of watches sends no requests. */
export const NAMED_BY_FIGURE_MAX = 50;
const FIGURES = ["requestsPerSecond", "connections", "watches"] as const;

/** The load of one node, by client. */
export class ClientMonitor {
  readonly #options: ClientMonitorOptions;
  readonly #connectionLists: (() => Iterable<Sender>)[] = [];
  #previous: Period;
  #present: Period;

  constructor(options: ClientMonitorOptions) {
    this.#options = options;
    this.#previous = new Period(options.clock.nowMs());
    this.#present = new Period(this.#previous.startMs);
  }

  /** The number of counters in memory. */
  get size(): number {
    return this.#previous.counters.size + this.#present.counters.size;
  }

  /** Lets the reports include the open connections that a function lists. */
  addConnections(list: () => Iterable<Sender>): void {
    this.#connectionLists.push(list);
  }

  /** Counts a request, whether the node serves or refuses it. */
  onRequest(caller: Caller, connection?: ClientConnection): void {
    const { credential } = caller;
    if (connection !== undefined && credential !== "") connection.credential = credential;
    const counter = this.#present.counters.get(ownerOf(caller)) ?? this.#counterOf(caller);
    counter.requests++;
  }

  /** Begins a new period if that is due. The time is that of the monotonic clock. */
  onTime(nowMs: number): void {
    if (nowMs - this.#present.startMs < PERIOD_MS) return;
    this.#previous = this.#present;
    this.#present = new Period(nowMs);
  }

  /** Returns the busiest clients, sorted by their requests, and then the sum of any others. */
  report(watchOwners: Iterable<WatchOwner>): TypeOf<"ClientLoad">[] {
    const rows = new Map<string, Row>();
    const rowOf = (sender: Sender) => {
      const { kind, name } = this.#identify(sender);
      return rows.getOrInsertComputed(`${kind} ${name}`, () => emptyRow(kind, name));
    };
    const others = emptyRow("others", "");
    // The first requests of a node that has just started are no high rate.
    const seconds = Math.max(1, (this.#options.clock.nowMs() - this.#previous.startMs) / 1_000);
    for (const { counters, otherRequests } of [this.#previous, this.#present]) {
      others.requestsPerSecond += otherRequests / seconds;
      for (const each of counters.values()) {
        rowOf(each).requestsPerSecond += each.requests / seconds;
      }
    }
    for (const list of this.#connectionLists) {
      for (const connection of list()) rowOf(connection).connections++;
    }
    for (const owner of watchOwners) {
      const count = owner.countWatches();
      if (count > 0) rowOf(owner.caller).watches += count;
    }
    return busiestOf([...rows.values()], others);
  }

  /** Wrong tokens get no counters: a client could send a new one with each request. */
  #counterOf(caller: Caller): Counter {
    const { credential, address } = caller;
    const isNamed = credential !== "" && this.#identify(caller).kind !== "address";
    if (isNamed) return this.#present.add({ credential, address });
    return this.#present.counters.get(address) ?? this.#present.add({ credential: "", address });
  }

  #identify({ credential, address }: Sender): Pick<Row, "kind" | "name"> {
    if (credential === "") return { kind: "address", name: address };
    const name = this.#options.tokenNameOf({ ...ANONYMOUS, credential });
    if (name !== undefined) return { kind: "token", name };
    const commonName = commonNameOf(credential);
    return commonName === null
      ? { kind: "address", name: address }
      : { kind: "certificate", name: commonName };
  }
}

/** The requests of one client in a period. */
interface Counter extends Sender {
  requests: number;
  /** The most requests that the client may have had in counters that were dropped. */
  readonly missedMax: number;
}

/**
 * The requests of some seconds. When it is full, it drops the lighter half of its counters. A new
 * counter ranks above all dropped ones, as in the algorithm Space-Saving, so a heavy client that
 * comes late displaces earlier ones.
 */
class Period {
  readonly startMs: number;
  /** The counters by credential, or by address for those without one. */
  readonly counters = new Map<string, Counter>();
  /** The requests of the dropped counters. */
  otherRequests = 0;
  #droppedRankMax = 0;

  constructor(startMs: number) {
    this.startMs = startMs;
  }

  add({ credential, address }: Sender): Counter {
    if (this.counters.size === COUNTERS_MAX) this.#dropHalf();
    const counter = { credential, address, requests: 0, missedMax: this.#droppedRankMax };
    this.counters.set(ownerOf(counter), counter);
    return counter;
  }

  #dropHalf(): void {
    const ranked = [...this.counters.values()].sort((a, b) => rankOf(a) - rankOf(b));
    for (const counter of ranked.slice(0, COUNTERS_MAX / 2)) {
      this.counters.delete(ownerOf(counter));
      this.otherRequests += counter.requests;
      this.#droppedRankMax = rankOf(counter);
    }
  }
}

function rankOf({ requests, missedMax }: Counter): number {
  return requests + missedMax;
}

function emptyRow(kind: Row["kind"], name: string): Row {
  return { kind, name, requestsPerSecond: 0, connections: 0, watches: 0 };
}

/** Returns the rows that are among the first by any figure, and adds the rest to `others`. */
function busiestOf(rows: readonly Row[], others: Row): Row[] {
  const named = new Set(FIGURES.flatMap((figure) =>
    rows.filter((row) => row[figure] > 0)
      .sort((a, b) => b[figure] - a[figure])
      .slice(0, NAMED_BY_FIGURE_MAX)
  ));
  for (const row of rows) {
    if (named.has(row)) continue;
    for (const figure of FIGURES) others[figure] += row[figure];
  }
  const shown = [...named].sort((a, b) => b.requestsPerSecond - a.requestsPerSecond);
  if (FIGURES.some((figure) => others[figure] > 0)) shown.push(others);
  for (const row of shown) row.requestsPerSecond = Math.round(row.requestsPerSecond * 100) / 100;
  return shown;
}
