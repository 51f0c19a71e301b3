// The events of the explored cluster. Each packs into one small number, because the search keeps
// millions of them to reconstruct the path to a state.

/** The kinds of events that the search tries at a node. */
export const EVENT_KINDS = [
  "message",
  "timer",
  "silence",
  "propose",
  "read",
  "persisted",
  "crash",
] as const;

export type EventKind = typeof EVENT_KINDS[number];

/** One step of the explored cluster. */
export interface Event {
  /** The node at which the event happens: 0, 1 or 2. */
  readonly node: number;
  readonly kind: EventKind;
  /**
   * The id of the message, the number of the command, or the number of committed entries when a
   * read begins. For a crash, it is 1 if the batch in flight survives. It is below 2^25.
   */
  readonly argument: number;
  /** Whether the node's disk finishes all its writes, even earlier ones, right after this event. */
  readonly keepsUp: boolean;
}

/** Encodes an event as one integer, which takes less memory than the object. */
export function packEvent({ node, kind, argument, keepsUp }: Event): number {
  return ((argument * 8 + EVENT_KINDS.indexOf(kind)) * 2 + (keepsUp ? 1 : 0)) * 3 + node;
}

/** Inverse of {@linkcode packEvent}. */
export function unpackEvent(packed: number): Event {
  const rest = Math.floor(packed / 3);
  return {
    node: packed % 3,
    kind: EVENT_KINDS[(rest >> 1) & 7] as EventKind,
    argument: rest >> 4,
    keepsUp: (rest & 1) === 1,
  };
}
