// The parts of the page that a lesson leaves out until it has explained them. The nodes, their values
// and their messages are always there.

const HIDEABLE_PAGE_PARTS = [
  // The client with its latest request. It fits beside three nodes at most.
  "client",
  // The question mark after a value that is not committed.
  "pending",
  // The crown, and the words "leader" and "follower".
  "roles",
  // The labels of votes.
  "votes",
  // The panel of logs, with only the writes.
  "log",
  // Terms and their colours, election timers, pre-votes, candidates and the headline.
  "terms",
  // All entries with their indexes and terms, and the labels of all messages.
  "entries",
  // The messages of an idle cluster.
  "heartbeats",
  // The four stages of a log entry (in memory, on disk, committed, applied), and their legend.
  "stages",
  // The list of the latest requests, below the logs.
  "requests",
  // The controls of playback, and the timeline.
  "time",
  // The actions, the details of a node, the list of events and the digest.
  "tools",
] as const;

/** A panel, control or label of the page that a lesson can hide. */
export type HideablePagePart = typeof HIDEABLE_PAGE_PARTS[number];

/** The parts of the page that are currently visible. */
export type VisibleParts = ReadonlySet<HideablePagePart>;

/** Every part of the page, as the sandbox shows it. */
export const ALL_PARTS: VisibleParts = new Set(HIDEABLE_PAGE_PARTS);
