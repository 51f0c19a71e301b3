// Writes a node's memory, a message or a history as text. Equal meanings give equal texts, under
// any renaming of the nodes.

import type { NodeId } from "@raftkv/core/raft";

/** Writes a value. */
export interface Writing {
  /** The nodes' names in the text. */
  readonly rename: ReadonlyMap<string, NodeId>;
  /** Clock of the node that is written: times are relative to it. */
  readonly nowMs: number;
}

/**
 * Options of a node, its clocks, and values that follow from others: they distinguish no states.
 */
const LEFT_OUT: ReadonlySet<string> = new Set([
  "timing",
  "windows",
  "random",
  "configuration",
  "nowMs",
  "wallMs",
  "systemMs",
  // How soon a campaign is repeated is left to chance: any time may come first.
  "campaigns",
  // Lease reads are off: what clocks do to them is the simulator's business.
  "lease",
  "leaseUntilMs",
  // Nor are leaders suspected early, or messages deferred: that only changes when things happen.
  "detector",
  "deferredUntilMs",
  "roundStartedMs",
  "lacksRound",
  "appendSentMs",
  "commitSentMs",
  "lastReadMs",
  "isInQuorum",
  // The speed of disks only changes when a leader steps down or an election is repeated.
  "appendTimer",
  "lastWriteMs",
  "uncommittedSinceMs",
  "votesDueMs",
  "stepDownReason",
  // The number of a batch has no meaning: at most one is being written.
  "ticket",
  "tickets",
]);

/** Lists whose order has no meaning: they are sorted by names, which are renamed here. */
const SETS: ReadonlySet<string> = new Set([
  "now",
  "held",
  "after",
  "members",
  "voters",
  "votersOutgoing",
  "learners",
  "candidates",
]);

/** Moments: what counts is how long ago, up to where it makes no difference any more. */
const MOMENT =
  /^(?:heartbeatDue|leaderContact|electionDeadline|deadline|lastContact|\w*[sS]ince|sentAt)Ms$/;

/**
 * The shortest election timeout of the explored nodes. Times are multiples of it: shorter ones only
 * count heartbeats, and no rule needs more than two of it.
 */
export const LONG_MS = 1_000;

const LONGS_MAX = 3;

/** Writes a value. */
export function canonical(value: unknown, writing: Writing): string {
  return write(value, "", writing);
}

function write(value: unknown, key: string, writing: Writing): string {
  switch (typeof value) {
    case "string":
      return `"${writing.rename.get(value) ?? value}"`;
    case "number":
      return MOMENT.test(key) ? String(longsOf(value - writing.nowMs)) : String(value);
    case "object":
      return value === null ? "null" : writeObject(value, key, writing);
    default:
      return String(value);
  }
}

function longsOf(ms: number): number {
  return Math.max(-LONGS_MAX, Math.min(LONGS_MAX, Math.round(ms / LONG_MS)));
}

function writeObject(value: object, key: string, writing: Writing): string {
  if (value instanceof Uint8Array) return `<${value.join()}>`;
  if (Array.isArray(value)) {
    const items = value.map((item) => write(item, key, writing));
    return `[${(SETS.has(key) ? items.sort() : items).join()}]`;
  }
  if (value instanceof Map) {
    return `{${
      [...value].map(([name, item]) => `${write(name, "", writing)}=${write(item, "", writing)}`)
        .sort().join()
    }}`;
  }
  const { toJSON } = value as { toJSON?: () => unknown };
  if (toJSON !== undefined) return write(toJSON.call(value), key, writing);
  let text = "{";
  for (const [name, item] of Object.entries(value)) {
    if (!LEFT_OUT.has(name)) text += `${name}:${write(item, name, writing)},`;
  }
  return text + "}";
}
