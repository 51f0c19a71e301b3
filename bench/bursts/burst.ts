// Sends one burst of puts, and judges the answers.

import { holdsWithin } from "../fleet/interruption.ts";
import { type Writer, WRITERS } from "./writers.ts";

const SMALL = "v";
const MEDIUM = SMALL.repeat(8_000);
const LARGE = SMALL.repeat(20_000);
const ANSWER_SECONDS_MAX = 20;

/** Puts that are all sent at once. Each connection writes a key of its own. */
export interface Burst {
  readonly protocol: keyof typeof WRITERS;
  readonly connections: number;
  /** The puts of each connection. */
  readonly depth: number;
  readonly sizes: "small" | "mixed";
  readonly timeoutMs: number;
}

/** The end of a put, and the time from its sending. */
export type Answer =
  & { readonly valueBytes: number; readonly ms: number }
  & ({ readonly revision: number } | { readonly failure: string });

/** The answers of each connection, in the order of sending. */
export type Answers = readonly (readonly Answer[])[];

/** Connects to a node, and sends a burst. */
export async function sendBurst(url: string, burst: Burst): Promise<Answers> {
  const { protocol, connections, depth, sizes, timeoutMs } = burst;
  using owned = new DisposableStack();
  const writers: Writer[] = [];
  while (writers.length < connections) {
    writers.push(owned.use(await WRITERS[protocol](url, timeoutMs)));
  }

  let unanswered = connections * depth;
  const put = async (connection: number, at: number): Promise<Answer> => {
    const value = sizes === "small" ? SMALL : mixedValueOf(connection * depth + at);
    const startMs = performance.now();
    const end = await writers[connection]!.put(`k${connection}`, value).then(
      (revision) =>
        performance.now() - startMs <= timeoutMs ? { revision } : { failure: "served too late" },
      (error: Error) => ({ failure: error.message }),
    );
    unanswered -= 1;
    return { valueBytes: value.length, ms: performance.now() - startMs, ...end };
  };
  const answers = writers.map((_, connection) =>
    Promise.all(Array.from({ length: depth }, (_, at) => put(connection, at)))
  );
  if (await holdsWithin(ANSWER_SECONDS_MAX, () => unanswered === 0)) {
    return await Promise.all(answers);
  }
  throw new Error(
    `Cannot end a burst: ${unanswered} puts have no answer after ${ANSWER_SECONDS_MAX} s`,
  );
}

/** The larger values have small ones on both sides, also in a short pipeline. */
function mixedValueOf(number: number): string {
  if (number % 500 === 122) return LARGE;
  return number % 50 === 2 ? MEDIUM : SMALL;
}

/** Returns the time of the slowest put. */
export function longestMsOf(answers: Answers): number {
  return Math.ceil(Math.max(...answers.flat().map(({ ms }) => ms)));
}

/** Counts the failures by their cause, and the puts that overtook their predecessor by the sizes of both. */
export function faultsOf(answers: Answers): string[] {
  const failures = answers.flat().flatMap((each) =>
    "failure" in each ? `failed (${each.failure})` : []
  );
  const overtakings = answers.flatMap((ofConnection) =>
    ofConnection.filter((each) => "revision" in each).flatMap((put, at, puts) => {
      const earlier = puts[at - 1];
      if (earlier === undefined || earlier.revision < put.revision) return [];
      return `of ${put.valueBytes} B overtook one of ${earlier.valueBytes} B`;
    })
  );
  const kinds = Map.groupBy([...failures, ...overtakings], (fault) => fault);
  return [...kinds].map(([fault, { length }]) => `${length} ${fault}`);
}
