// Tells who causes a node's load: the requests, connections and watches of each client.
//
// A client is a token, else a verified certificate, else an address. Only requests are counted as
// they come. A report reads connections and watches from the parts that own them, so no count can
// outlive its object.

import type { TypeOf } from "@raftkv/core/api";
import { ANONYMOUS, type Caller, commonNameOf } from "@raftkv/core/kv";
import { fairnessKeyOf } from "../flow/mod.ts";
import type { Clock } from "../host/host.ts";

/** The fields of a caller that identify its client: credential and address. */
type ClientIdentity = Pick<Caller, "credential" | "address">;

/** An open connection. It is attributed to the last credential that one of its requests presented. */
export interface ClientConnection extends ClientIdentity {
  credential: string;
}

/** A connection or stream that holds watches, for counting the watches of each client. */
export interface WatchOwner {
  readonly caller: ClientIdentity;
  countWatches(): number;
}

export interface ClientMonitorOptions {
  readonly clock: Pick<Clock, "nowMs">;
  /** Returns the name of a caller's token, if that is valid. */
  readonly tokenNameOf: (caller: Caller) => string | undefined;
}

type ClientLoadRow = {
  -readonly [Field in keyof TypeOf<"ClientLoad">]: TypeOf<"ClientLoad">[Field];
};

/**
 * Requests are counted in periods of this length. A reported rate covers the last complete period
 * and the current one.
 */
const COUNTING_PERIOD_MS = 5_000;
/** The maximum number of clients whose requests are counted separately in one period. */
export const COUNTED_CLIENTS_MAX = 2_048;
/**
 * A report lists this many top clients for each figure: requests, connections and watches. Requests
 * alone would miss a client that leaks watches.
 */
export const TOP_CLIENTS_PER_METRIC = 50;
const LOAD_FIELDS = ["requestsPerSecond", "connections", "watches"] as const;

/**
 * Measures the load that each client puts on a node: requests per second, connections and watches.
 */
export class ClientMonitor {
  readonly #options: ClientMonitorOptions;
  readonly #connectionLists: (() => Iterable<ClientIdentity>)[] = [];
  #previous: RequestCountPeriod;
  #present: RequestCountPeriod;

  constructor(options: ClientMonitorOptions) {
    this.#options = options;
    this.#previous = new RequestCountPeriod(options.clock.nowMs());
    this.#present = new RequestCountPeriod(this.#previous.startMs);
  }

  /** The number of counters in memory. */
  get size(): number {
    return this.#previous.counters.size + this.#present.counters.size;
  }

  /** Registers a function that lists open connections, so that reports count them. */
  addConnections(list: () => Iterable<ClientIdentity>): void {
    this.#connectionLists.push(list);
  }

  /** Counts a request, whether the node serves or refuses it. */
  onRequest(caller: Caller, connection?: ClientConnection): void {
    const { credential } = caller;
    if (connection !== undefined && credential !== "") connection.credential = credential;
    const counter = this.#present.counters.get(fairnessKeyOf(caller)) ?? this.#counterOf(caller);
    counter.requests++;
  }

  /** Begins a new period if that is due. The time is that of the monotonic clock. */
  onTime(nowMs: number): void {
    if (nowMs - this.#present.startMs < COUNTING_PERIOD_MS) return;
    this.#previous = this.#present;
    this.#present = new RequestCountPeriod(nowMs);
  }

  /** Returns the busiest clients, sorted by their requests, and then the sum of any others. */
  report(watchOwners: Iterable<WatchOwner>): TypeOf<"ClientLoad">[] {
    const rows = new Map<string, ClientLoadRow>();
    const rowOf = (sender: ClientIdentity) => {
      const { kind, name } = this.#identify(sender);
      return rows.getOrInsertComputed(`${kind} ${name}`, () => emptyRow(kind, name));
    };
    const others = emptyRow("others", "");
    // Divide by at least a second, so that the first requests after a start do not show as a high
    // rate.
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
    return selectBusiestClients([...rows.values()], others);
  }

  /**
   * Finds or creates the counter of a caller. A caller with an invalid token is counted by its
   * address, since it could send a new token with each request.
   */
  #counterOf(caller: Caller): ClientRequestCounter {
    const { credential, address } = caller;
    const isNamed = credential !== "" && this.#identify(caller).kind !== "address";
    if (isNamed) return this.#present.add({ credential, address });
    return this.#present.counters.get(address) ?? this.#present.add({ credential: "", address });
  }

  #identify({ credential, address }: ClientIdentity): Pick<ClientLoadRow, "kind" | "name"> {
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
interface ClientRequestCounter extends ClientIdentity {
  requests: number;
  /** An upper bound for the requests of this client that were in counters which have been dropped. */
  readonly missedMax: number;
}

/**
 * The request counters of one period of a few seconds. When there are too many, the less busy half
 * is dropped. A new counter ranks above all dropped ones, as in the Space-Saving algorithm, so a
 * busy client that arrives late still displaces earlier ones.
 */
class RequestCountPeriod {
  readonly startMs: number;
  /** The counters by credential, or by address for those without one. */
  readonly counters = new Map<string, ClientRequestCounter>();
  /** The requests of the dropped counters. */
  otherRequests = 0;
  #droppedRankMax = 0;

  constructor(startMs: number) {
    this.startMs = startMs;
  }

  add({ credential, address }: ClientIdentity): ClientRequestCounter {
    if (this.counters.size === COUNTED_CLIENTS_MAX) this.#dropHalf();
    const counter = { credential, address, requests: 0, missedMax: this.#droppedRankMax };
    this.counters.set(fairnessKeyOf(counter), counter);
    return counter;
  }

  #dropHalf(): void {
    const ranked = [...this.counters.values()].sort((a, b) =>
      requestCountUpperBound(a) - requestCountUpperBound(b)
    );
    for (const counter of ranked.slice(0, COUNTED_CLIENTS_MAX / 2)) {
      this.counters.delete(fairnessKeyOf(counter));
      this.otherRequests += counter.requests;
      this.#droppedRankMax = requestCountUpperBound(counter);
    }
  }
}

function requestCountUpperBound({ requests, missedMax }: ClientRequestCounter): number {
  return requests + missedMax;
}

function emptyRow(kind: ClientLoadRow["kind"], name: string): ClientLoadRow {
  return { kind, name, requestsPerSecond: 0, connections: 0, watches: 0 };
}

/** Returns the rows that are among the first by any figure, and adds the rest to `others`. */
function selectBusiestClients(
  rows: readonly ClientLoadRow[],
  others: ClientLoadRow,
): ClientLoadRow[] {
  const named = new Set(LOAD_FIELDS.flatMap((figure) =>
    rows.filter((row) => row[figure] > 0)
      .sort((a, b) => b[figure] - a[figure])
      .slice(0, TOP_CLIENTS_PER_METRIC)
  ));
  for (const row of rows) {
    if (named.has(row)) continue;
    for (const figure of LOAD_FIELDS) others[figure] += row[figure];
  }
  const shown = [...named].sort((a, b) => b.requestsPerSecond - a.requestsPerSecond);
  if (LOAD_FIELDS.some((figure) => others[figure] > 0)) shown.push(others);
  for (const row of shown) row.requestsPerSecond = Math.round(row.requestsPerSecond * 100) / 100;
  return shown;
}
