// Computes which step of a scenario the user is at, and which parts of the page are visible there.

import { ALL_PARTS, type VisibleParts } from "../parts.ts";
import type { Frame } from "../record/frame.ts";
import type { PlaygroundSession } from "./link.ts";

/** The user's position in the steps of a scenario. */
interface ScenarioProgress {
  /** Index of the step whose text is shown; -1 for the introduction of a lesson. */
  readonly at: number;
  /** Number of steps that have played to their end. */
  readonly doneCount: number;
  /** Whether playback waits before a step, or has passed the last one. */
  readonly isBetween: boolean;
  /** The frame at which the step `at` began. */
  readonly start: Frame;
}

/** Returns the user's position in the steps, derived from the player's current frame. */
export function progressOf(
  { kind, story: { steps }, player }: PlaygroundSession,
): ScenarioProgress {
  const { index, recording: { frames, stepEnds } } = player;
  const doneCount = stepEnds.filter((end) => end <= index).length;
  const isBetween = doneCount === steps.length ||
    (!player.isPlaying && index === (stepEnds[doneCount - 1] ?? 0));
  const at = Math.max(isBetween ? doneCount - 1 : doneCount, kind === "lesson" ? -1 : 0);
  return { at, doneCount, isBetween, start: frames[stepEnds[at - 1] ?? 0]! };
}

/**
 * Returns the parts of the page that a lesson has explained so far. Other runs, and lessons in which
 * the user has acted, show all parts.
 */
export function visiblePartsOf(session: PlaygroundSession): VisibleParts {
  const { story: { shows, steps }, player } = session;
  if (shows === undefined || player.recording.moves.length > 0) return ALL_PARTS;
  const told = steps.slice(0, progressOf(session).at + 1);
  return new Set([...shows, ...told.flatMap((step) => step.shows ?? [])]);
}
