// Comparison of JSON from an earlier release with today's: every earlier field must still be there.

import { assertEquals } from "@std/assert";

/** JSON in which each number is kept as its original text. */
export type Exact =
  | null
  | boolean
  | string
  | ExactNumber
  | readonly Exact[]
  | { readonly [name: string]: Exact };

/** A number that a double might not represent exactly. */
class ExactNumber {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Fields with a momentary state or a text for people: they must be there, with any value. */
const PASSING: ReadonlySet<string> = new Set([
  ...["index", "lastIndex", "commitIndex", "appliedIndex", "snapshotIndex", "term", "ttl"],
  ...["leaderId", "message", "raftkv-leader", "raftkv-node", "raftkv-term", "server-timing"],
  // The versions rise with each release.
  ...["clusterVersion", "clusterVersionMax"],
  // These depend on the machine and its clock.
  ...["timeMs", "clockSkewMs", "usedBytes", "historyBytes", "quotaBytes", "host", "findings"],
  ...[
    "earliestMs",
    "leaseBytes",
    "memoryBytes",
    "requestsPerSecond",
    "connections",
    "watches",
    "leaseBytes",
  ],
]);

/** Reads JSON, numbers as they are written. */
export function parseExactly(text: string): Exact {
  // TypeScript's library does not know the third argument yet.
  const exactly = (_: string, value: unknown, context?: { readonly source?: string }) =>
    typeof value === "number" ? new ExactNumber(context?.source ?? "") : value;
  return JSON.parse(text, exactly);
}

/**
 * Checks today's response against the recorded one: each recorded field must be there with its
 * value, and the response may have further fields.
 *
 * @param options `passing` are fields whose values are others in this place, beside those that always
 *   are; `asked` is for the message.
 */
export function assertHolds(
  found: Exact,
  { noted, passing, asked }: {
    readonly noted: Exact;
    readonly passing: readonly string[];
    readonly asked: string;
  },
): void {
  const all = new Set([...PASSING, ...passing]);
  const expected = withoutPassing(noted, all);
  assertEquals(partLike(expected, withoutPassing(found, all)), expected, asked);
}

/** Returns a response in which the value of each passing field is replaced by a placeholder. */
function withoutPassing(answer: Exact, passing: ReadonlySet<string>): Exact {
  if (isList(answer)) return answer.map((each) => withoutPassing(each, passing));
  if (!isObject(answer)) return answer;
  const fields = Object.entries(answer).map(([name, value]) =>
    [name, passing.has(name) && value !== null ? "…" : withoutPassing(value, passing)] as const
  );
  return Object.fromEntries(fields);
}

/** Returns the fields of `found` that `expected` has. */
function partLike(expected: Exact, found: Exact): Exact {
  if (isList(expected) && isList(found)) {
    return found.map((each, place) => partLike(expected[place] ?? null, each));
  }
  if (!isObject(expected) || !isObject(found)) return found;
  const names = Object.keys(expected).filter((name) => Object.hasOwn(found, name));
  return Object.fromEntries(
    names.map((name) => [name, partLike(expected[name] ?? null, found[name] ?? null)]),
  );
}

function isList(value: Exact): value is readonly Exact[] {
  return Array.isArray(value);
}

/** Whether a value is an object. */
export function isObject(value: Exact): value is { readonly [name: string]: Exact } {
  return typeof value === "object" && value !== null && !isList(value) &&
    !(value instanceof ExactNumber);
}
