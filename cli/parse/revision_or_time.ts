// Points in the history of the store: a revision, or a time that stands for one.

import { type Client, KvError, type ReadOptions } from "@raftkv/client";
import { parseDuration } from "@raftkv/core/duration";
import type { CommonOptionName, FlagValues } from "../command.ts";
import { UsageError } from "../failures.ts";
import { parseTime } from "./calendar.ts";
import { parseCount } from "./units.ts";

/**
 * The value of a `WHEN` argument: a revision, a duration before now, or a time in milliseconds
 * since 1970.
 */
export type RevisionOrTime =
  | { readonly revision: number }
  | { readonly agoMs: number }
  | { readonly timeMs: number };

const WHEN_FORMATS_TEXT =
  "a revision (1200), a time ago (10m, 1h30m, '2 days ago'), a time of today (09:30, " +
  "2pm), a day (yesterday, 2027-01-04), both ('yesterday 14:30', 2027-01-04T09:30:00Z), or now";

/** A paragraph for the help of commands that take a `WHEN` argument. */
export const WHEN_ARGUMENT_HELP: string =
  `WHEN is ${WHEN_FORMATS_TEXT}. A day alone means its start. A time without a zone is local.`;

/**
 * Parses a revision or time. A bare number is a revision. Ambiguous times are refused:
 * `01/04/2027`, a zone such as `CST`, a time that summer time skips or repeats, and a time of day
 * that is still to come.
 *
 * @param name The flag or argument, for the message.
 * @param options `now`: the present in the user's zone; that of this machine if not given.
 * @throws {UsageError} if the text is invalid or ambiguous
 */
export function parseRevisionOrTime(
  given: string,
  name: string,
  { now }: { readonly now?: Temporal.ZonedDateTime } = {},
): RevisionOrTime {
  const text = given.trim().replace(/\s+/g, " ");
  if (/^\d+$/.test(text)) return { revision: parseCount(text, name, { min: 1 }) };
  if (/^@\d{1,11}$/.test(text)) return { timeMs: Number(text.slice(1)) * 1_000 };
  const agoMs = parseTimeAgoMs(text);
  if (agoMs !== null) return { agoMs: Math.round(agoMs) };
  const time = parseTime(text, now ?? Temporal.Now.zonedDateTimeISO());
  if (time !== null && "timeMs" in time && time.timeMs >= 0) return time;
  const fault = time !== null && "fault" in time ? `${time.fault}. ` : "";
  throw new UsageError(`Cannot read ${name}: ${fault}Expected ${WHEN_FORMATS_TEXT}: "${given}"`);
}

/** Reads `10m`, `10m ago`, and `-10m` and `now-10m` as journalctl and Grafana write it. */
function parseTimeAgoMs(text: string): number | null {
  if (/^now$/i.test(text)) return 0;
  return parseDuration(text.replace(/^(?:now ?)?- ?| ago$/i, ""));
}

/**
 * Parses the revision or time in a flag; undefined if the flag is not given.
 *
 * @throws {UsageError} if the value is invalid or ambiguous
 */
export function parseRevisionOrTimeFlag<Name extends string>(
  flags: FlagValues<never, Name>,
  name: NoInfer<Name> | CommonOptionName,
): RevisionOrTime | undefined {
  const text = flags.get(name);
  return text === undefined ? undefined : parseRevisionOrTime(text, `--${name}`);
}

/**
 * A `RevisionOrTime` that does not depend on the current time: a revision, or a time in
 * milliseconds since 1970.
 */
export type AbsoluteRevisionOrTime = Exclude<RevisionOrTime, { readonly agoMs: number }>;

/**
 * Resolves a relative time such as `10m` to an absolute one, using the cluster's clock. Other
 * values are returned unchanged.
 */
export async function resolveRelativeTime(
  client: Client,
  when: RevisionOrTime,
): Promise<AbsoluteRevisionOrTime> {
  if (!("agoMs" in when)) return when;
  return { timeMs: (await client.revisionAt({})).timeMs - when.agoMs };
}

type RevisionLookupOptions = Omit<ReadOptions, "revision">;

/**
 * Resolves a `WHEN` argument to a revision. For a time, that is the revision that was current then.
 *
 * @throws {KvError} `compacted` for a time that the history does not reach
 */
export async function revisionAt(
  client: Client,
  when: RevisionOrTime,
  options: RevisionLookupOptions = {},
): Promise<number> {
  return ("revision" in when ? when : await client.revisionAt({ ...when, ...options }))
    .revision;
}

/** The revision of a store before its first write. */
const EMPTY_STORE_REVISION = 1;

/**
 * Like {@linkcode revisionAt}, but a time before the store was created gives the revision of the
 * empty store. A rollback must not use this, because it would delete every key.
 *
 * @throws {KvError} `compacted` for a time whose state the store has lost
 */
export async function revisionAtOrEmptyStore(
  client: Client,
  when: RevisionOrTime,
  options: RevisionLookupOptions = {},
): Promise<number> {
  try {
    return await revisionAt(client, when, options);
  } catch (error) {
    if (isCompactedError(error) && await hasWholeHistory(client, options)) {
      return EMPTY_STORE_REVISION;
    }
    throw error;
  }
}

/** Whether a node has refused a revision or time because its history begins later. */
export function isCompactedError(error: unknown): error is KvError {
  return error instanceof KvError && error.code === "compacted";
}

/**
 * Whether the history reaches back to the store's first write and has its time, which earlier
 * releases did not record. It is also true for a store without any write.
 */
async function hasWholeHistory(client: Client, options: RevisionLookupOptions): Promise<boolean> {
  try {
    // Any prefix that the token may read will do.
    const [prefix = ""] = (await client.describeNode()).permissions.read;
    const first = {
      prefix,
      from: EMPTY_STORE_REVISION,
      revision: EMPTY_STORE_REVISION + 1,
      limit: 1,
    };
    return (await client.diff({ ...options, ...first })).timeMs !== undefined;
  } catch (error) {
    if (!(error instanceof KvError) || error.retryable) throw error;
    return error.code === "future_revision";
  }
}

/** Formats a time as ISO 8601, which a `WHEN` argument also accepts. */
export function describeTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
