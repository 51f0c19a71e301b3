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

/** The callers of a loop. Each client has a connection, which `inFlight` callers share. */
export interface CallLoad<Call> extends Pick<Load, "clients" | "inFlight"> {
  readonly connect: () => Promise<Caller<Call>>;
  /** Starts one caller. */
  readonly calls: () => Calls<Call>;
}

/** The length of a run: a time, or a number of calls. */
export type Extent = { readonly seconds: number } | { readonly count: number };

/** The result of a run. */
export interface LoopResult extends LoadResult {
  /** The number of responses. */
  readonly count: number;
}

/** The connected clients of one node. */
export interface CallLoop extends Disposable {
  /** Lets each caller call until the run is over, at least once. Rejects if a call fails. */
  run(extent: Extent): Promise<LoopResult>;
}

/** Connects the clients of a load. */
export async function connectLoop<Call>(
  { clients, inFlight, connect, calls }: CallLoad<Call>,
): Promise<CallLoop> {
  using connecting = new DisposableStack();
  const connections: Caller<Call>[] = [];
  while (connections.length < clients) connections.push(connecting.use(await connect()));
  const callers = connections.flatMap((each) => Array.from({ length: inFlight }, () => each));
  const owned = connecting.move();
  return {
    async run(extent) {
      const sinceMs = performance.now();
      let count = 0;
      const isOver = "count" in extent
        ? () => count >= extent.count
        : () => performance.now() - sinceMs >= extent.seconds * 1_000;
      const result = await measured(async (latencies) => {
        await Promise.all(callers.map(async (caller) => {
          const own = calls();
          let call = own.next().value;
          do {
            count += 1;
            const startMs = performance.now();
            call = own.next(await caller.call(call)).value;
            latencies.push(performance.now() - startMs);
          } while (!isOver());
        }));
      });
      return { ...result, count };
    },
    [Symbol.dispose]: () => owned.dispose(),
  };
}

/** Loads one node once, on new connections. */
export async function callLoop<Call>(
  load: CallLoad<Call> & Pick<Load, "seconds">,
): Promise<LoadResult> {
  using loop = await connectLoop(load);
  return await loop.run({ seconds: load.seconds });
}

/** Yields calls in random order. */
export function* anyOf<Call>(calls: readonly Call[]): Calls<Call> {
  for (;;) yield calls[Math.floor(Math.random() * calls.length)]!;
}
