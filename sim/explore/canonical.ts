// Serializes a node's memory, a message or a history as canonical text. Two values that the
// protocol cannot tell apart get the same text. The caller chooses how the nodes are renamed.

import type { NodeId } from "@raftkv/core/raft";

/** The options of {@linkcode toCanonicalText}. */
interface CanonicalOptions {
  /** The name that each node gets in the text. */
  readonly rename: ReadonlyMap<string, NodeId>;
  /** The clock of the serialized node. Times are written relative to it. */
  readonly nowMs: number;
}

/**
 * The fields that the canonical text omits, because they must not make two states differ: options,
 * clocks, and values that follow from other fields.
 */
const IGNORED_FIELDS: ReadonlySet<string> = new Set([
  "timing",
  "windows",
  "random",
  "configuration",
  "nowMs",
  "wallMs",
  "systemMs",
  // These only affect when a campaign begins, and the search tries every order of timers.
  "campaigns",
  "isDeposed",
  // Lease reads are off. The simulator tests them under wrong clocks.
  "lease",
  "leaseUntilMs",
  // The failure detector and the deferring of messages are off too. They only affect timing.
  "detector",
  "deferredUntilMs",
  "roundStartedMs",
  "lacksRound",
  "appendSentMs",
  "commitSentMs",
  "lastReadMs",
  "isInQuorum",
  "roundTripMs",
  // The speed of disks only changes when a leader steps down or an election is repeated.
  "appendTimer",
  "writesMs",
  "voteWriteMs",
  "uncommittedSinceMs",
  "votesDueMs",
  "stepDownReason",
  // The number of a batch has no meaning: at most one is being written.
  "ticket",
  "tickets",
]);

/**
 * The names of the array fields whose order has no meaning. They are sorted after the nodes are
 * renamed.
 */
const UNORDERED_FIELDS: ReadonlySet<string> = new Set([
  "now",
  "held",
  "after",
  "members",
  "voters",
  "votersOutgoing",
  "learners",
  "candidates",
]);

/**
 * Matches the names of fields that hold a point in time. The canonical text has only the distance
 * of such a time from now, in election timeouts and at most `TIME_DISTANCE_TIMEOUTS_MAX`.
 */
const TIME_FIELD_NAME_PATTERN =
  /^(?:heartbeatDue|leaderContact|electionDeadline|deadline|lastContact|\w*[sS]ince|sentAt)Ms$/;

/**
 * The shortest election timeout of the explored nodes. Times are rounded to multiples of it.
 * Smaller differences only count heartbeats, and no rule looks further than two timeouts.
 */
export const ELECTION_TIMEOUT_MS = 1_000;

const TIME_DISTANCE_TIMEOUTS_MAX = 3;

/** Returns the canonical text of a value. */
export function toCanonicalText(value: unknown, writing: CanonicalOptions): string {
  return serializeValue(value, "", writing);
}

function serializeValue(value: unknown, key: string, writing: CanonicalOptions): string {
  switch (typeof value) {
    case "string":
      return `"${writing.rename.get(value) ?? value}"`;
    case "number":
      return TIME_FIELD_NAME_PATTERN.test(key)
        ? String(msToClampedElectionTimeouts(value - writing.nowMs))
        : String(value);
    case "object":
      return value === null ? "null" : serializeObject(value, key, writing);
    default:
      return String(value);
  }
}

function msToClampedElectionTimeouts(ms: number): number {
  return Math.max(
    -TIME_DISTANCE_TIMEOUTS_MAX,
    Math.min(TIME_DISTANCE_TIMEOUTS_MAX, Math.round(ms / ELECTION_TIMEOUT_MS)),
  );
}

function serializeObject(value: object, key: string, writing: CanonicalOptions): string {
  if (value instanceof Uint8Array) return `<${value.join()}>`;
  if (Array.isArray(value)) {
    const items = value.map((item) => serializeValue(item, key, writing));
    return `[${(UNORDERED_FIELDS.has(key) ? items.sort() : items).join()}]`;
  }
  if (value instanceof Map) {
    return `{${
      [...value].map(([name, item]) =>
        `${serializeValue(name, "", writing)}=${serializeValue(item, "", writing)}`
      )
        .sort().join()
    }}`;
  }
  const { toJSON } = value as { toJSON?: () => unknown };
  if (toJSON !== undefined) return serializeValue(toJSON.call(value), key, writing);
  let text = "{";
  for (const [name, item] of Object.entries(value)) {
    if (!IGNORED_FIELDS.has(name)) text += `${name}:${serializeValue(item, name, writing)},`;
  }
  return text + "}";
}
