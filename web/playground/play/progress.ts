// The place of the reader in the steps of a story, and the parts of the page that it has reached.

import { ALL_PARTS, type Shown } from "../parts.ts";
import type { Frame } from "../record/frame.ts";
import type { Session } from "./link.ts";

/** The place of the reader. */
export interface Progress {
  /** The step whose text is on the page; -1 for the introduction of a lesson. */
  readonly at: number;
  /** Number of steps that have played to their end. */
  readonly doneCount: number;
  /** Whether playback waits before a step, or has passed the last one. */
  readonly isBetween: boolean;
  /** The frame from which the step on the page began. */
  readonly start: Frame;
}

/** Returns the place of the reader. */
export function progressOf({ kind, story: { steps }, player }: Session): Progress {
  const { index, recording: { frames, stepEnds } } = player;
  const doneCount = stepEnds.filter((end) => end <= index).length;
  const isBetween = doneCount === steps.length ||
    (!player.isPlaying && index === (stepEnds[doneCount - 1] ?? 0));
  const at = Math.max(isBetween ? doneCount - 1 : doneCount, kind === "lesson" ? -1 : 0);
  return { at, doneCount, isBetween, start: frames[stepEnds[at - 1] ?? 0]! };
}

/** Returns the parts that a lesson has explained so far. Any other run has all parts. */
export function partsOf(session: Session): Shown {
  const { story: { shows, steps }, player } = session;
  if (shows === undefined || player.recording.moves.length > 0) return ALL_PARTS;
  const told = steps.slice(0, progressOf(session).at + 1);
  return new Set([...shows, ...told.flatMap((step) => step.shows ?? [])]);
}
