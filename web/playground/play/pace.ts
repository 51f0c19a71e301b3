/**
 * The pace of playback. At an even pace either messages are too fast to follow or timeouts too long
 * to wait for, so time slows down while something of interest happens.
 *
 * @module
 */

import { type Frame, linkOf, nodeOf } from "../record/frame.ts";
import { isRoutine } from "../record/wording.ts";

/** Real milliseconds in which a message crosses the picture. */
const CROSSING_MS = { notable: 650, routine: 220 };

const REST_MS = 700;
const SYNCING_PACE = 0.03;
const IDLE_PACE = 0.25;

/** Returns the virtual milliseconds that pass in a real one, from a frame to the next. */
export function paceOf(frame: Frame): number {
  let pace = frame.nodes.some(({ disk }) => disk === "syncing") ? SYNCING_PACE : IDLE_PACE;
  for (const { from, to, message, sentMs, dueMs } of frame.flights) {
    const arrives = linkOf(frame, [from, to]) !== "cut" && nodeOf(frame, to)?.role !== "down";
    const crossingMs = CROSSING_MS[arrives && !isRoutine(message) ? "notable" : "routine"];
    if (dueMs > sentMs) pace = Math.min(pace, (dueMs - sentMs) / crossingMs);
  }
  return pace;
}

/** Returns the real milliseconds for which time stands still at a frame: actions take no virtual time. */
export function restMsOf({ notes }: Frame): number {
  return notes.some(({ kind }) => kind === "action" || kind === "violation") ? REST_MS : 0;
}
