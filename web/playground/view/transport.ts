// The commands of playback, which keys and buttons share. They stop at a question of a lesson.

import type { PlaygroundSession } from "../play/link.ts";
import { focusForKeyboard } from "./focus_origin.ts";

/** Plays or pauses. */
export function togglePlayback(session: PlaygroundSession): void {
  const { player } = session;
  if (player.isPlaying) player.pause();
  else if (nextQuestionIndexOf(session) === player.index) focusQuestion();
  else player.play();
}

/** Moves by one event, or with `skips` to the next notable one. */
export function stepPlayback(
  session: PlaygroundSession,
  { direction, skips }: { readonly direction: 1 | -1; readonly skips: boolean },
): void {
  const { player } = session;
  const limit = nextQuestionIndexOf(session);
  if (direction > 0 && limit === player.index && !player.isPlaying) return focusQuestion();
  if (skips) player.skip(direction, limit);
  else player.seek(player.index + direction);
}

/** Returns the index of the frame at which the current or next question is asked, or Infinity. */
function nextQuestionIndexOf({ story: { steps }, player }: PlaygroundSession): number {
  const { moves, stepEnds } = player.recording;
  if (moves.length > 0) return Infinity;
  return steps.flatMap(({ question }, at) => question ? stepEnds[at - 1] ?? 0 : [])
    .find((index) => index >= player.index) ?? Infinity;
}

/** Focuses the question as a whole, so that one Space too many does not choose an answer. */
function focusQuestion(): void {
  focusForKeyboard(document.querySelector<HTMLElement>(".question")!);
}
