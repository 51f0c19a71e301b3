// A closed loop of calls. `h2load` has no client certificate, repeats one body, and cannot make a request
// depend on the last response.

import { type Load, type LoadResult, measured } from "./load.ts";

/** A connection of one protocol. */
export interface Caller<Call> extends Disposable {
  /** Sends a request, and returns the beginning of its response. Rejects unless that is a success. */
  call(call: Call): Promise<Uint8Array>;
}

/** Yields the calls of one caller, and gets the response to each. */
export type Calls<Call> = Generator<Call, never, Uint8Array>;

/** The callers of a loop. */
export interface CallLoad<Call> extends Pick<Load, "clients" | "inFlight" | "seconds"> {
  readonly connect: () => Promise<Caller<Call>>;
  /** Called before the first call. */
  readonly onConnected?: () => void;
  /** Starts one caller. */
  readonly calls: () => Calls<Call>;
}

/**
 * Loads one node. Each client has a connection, which `inFlight` callers share.
 *
 * @throws if a call fails
 */
export async function callLoop<Call>(
  { clients, inFlight, seconds, connect, onConnected, calls }: CallLoad<Call>,
): Promise<LoadResult & { readonly count: number }> {
  using owned = new DisposableStack();
  const connections: Caller<Call>[] = [];
  while (connections.length < clients) connections.push(owned.use(await connect()));
  onConnected?.();
  const untilMs = performance.now() + seconds * 1_000;
  let count = 0;
  const callOn = async (connection: Caller<Call>, latencies: number[]) => {
    const own = calls();
    for (let call = own.next().value, startMs; (startMs = performance.now()) < untilMs;) {
      call = own.next(await connection.call(call)).value;
      count = latencies.push(performance.now() - startMs);
    }
  };
  const result = await measured(async (latencies) => {
    const callers = connections.flatMap((each) => Array.from({ length: inFlight }, () => each));
    await Promise.all(callers.map((connection) => callOn(connection, latencies)));
  });
  return { ...result, count };
}

/** Yields calls in random order. */
export function* anyOf<Call>(calls: readonly Call[]): Calls<Call> {
  for (;;) yield calls[Math.floor(Math.random() * calls.length)]!;
}
