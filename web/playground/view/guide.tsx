// The text panel of a run: its steps, its questions, and whether an acknowledged write was lost.

import type { VNode } from "preact";
import type { PlaygroundSession } from "../play/link.ts";
import { visiblePartsOf } from "../play/progress.ts";
import type { Frame } from "../record/frame.ts";
import { explainWriteSafety } from "../record/summary.ts";
import { FRAMES_MAX } from "../run/run.ts";
import { FIRST_LESSON_NAME, LESSONS } from "../scenarios/lessons.ts";
import { BugPatch } from "./rule.tsx";
import { Steps } from "./steps.tsx";

const RUN_KIND_LABELS = {
  nodes: "Sandbox",
  lesson: "Lesson",
  bug: "Take a rule out",
  from: "What if",
  seed: "Simulator",
};

interface GuideProps {
  readonly session: PlaygroundSession;
  readonly hasMotion: boolean;
  /** Whether the reader has asked for all controls in a lesson. */
  readonly showsAll: boolean;
  readonly onShowAll: (showsAll: boolean) => void;
}

/** Shows the text of the scenario for the current frame. */
export function Guide({ session, hasMotion, showsAll, onShowAll }: GuideProps): VNode {
  const { kind, fields, story, player, hasDiverged } = session;
  const isScripted = story.steps.length > 0 && player.recording.moves.length === 0;
  const isTelling = isScripted && player.index < player.recording.stepEnds.at(-1)!;
  const bug = fields.has("fixed") ? null : fields.get("bug");
  const isInLesson = kind === "lesson" && isScripted;
  const offersAll = isInLesson &&
    (showsAll || !isTelling || fields.get(kind) !== FIRST_LESSON_NAME);
  const onward = <SuggestedNextRunLink session={session} />;
  return (
    <section id="guide" aria-label="Guide">
      <p class="eyebrow">{RUN_KIND_LABELS[kind]}</p>
      <h2>{story.title}</h2>
      {hasDiverged && (
        <p class="verdict broken" role="alert">
          This run differs from the one that was linked: its digest does not match. The link comes
          from another version of the code.
        </p>
      )}
      {kind !== "lesson" && <p>{story.intro}</p>}
      {bug !== null && <BugPatch name={bug} />}
      {isScripted && (
        <Steps
          session={session}
          hasMotion={hasMotion}
          hasArrowKeys={!showsAll && !visiblePartsOf(session).has("time")}
          onward={isInLesson && onward}
        />
      )}
      {!isScripted && story.steps.length > 0 && <p>You have taken over from the script.</p>}
      {kind !== "seed" && !player.canAct && (
        <p>A run ends after {FRAMES_MAX} events. Go back in time, or start a new one.</p>
      )}
      <SafetyStatus
        frame={player.frame}
        showsSafety={!isTelling && !isInLesson}
      />
      {!isTelling && !isInLesson && onward}
      {offersAll && (
        <p class="offer quiet">
          {!isTelling && "Or change x yourself, and make nodes fail. "}
          <button type="button" class="rule" onClick={() => onShowAll(!showsAll)}>
            {showsAll ? "Show fewer controls" : "Show all controls"}
          </button>
        </p>
      )}
    </section>
  );
}

function SafetyStatus(
  { frame, showsSafety }: { readonly frame: Frame; readonly showsSafety: boolean },
): VNode | null {
  const { harm, violation } = frame;
  if (harm !== null || violation !== null) {
    return (
      <p id="verdict" class="verdict broken">
        <b>{harm ?? "The checker has caught a bug."}</b> {violation && `Broken: ${violation}.`}
      </p>
    );
  }
  if (!showsSafety) return null;
  const safety = explainWriteSafety(frame);
  return (
    <p id="verdict" class="verdict">
      <b>{safety ? "No acknowledged write is lost." : "Every invariant holds."}</b> {safety}
    </p>
  );
}

function SuggestedNextRunLink(
  { session: { kind, fields } }: Pick<GuideProps, "session">,
): VNode | null {
  const name = fields.get(kind) ?? "";
  if (kind === "bug") {
    return fields.has("fixed")
      ? <a class="button" href={`#bug=${name}`}>Take the rule out</a>
      : <a class="button primary" href={`#bug=${name}&fixed`}>Put the rule back</a>;
  }
  if (kind === "nodes") {
    return <a href={`#lesson=${FIRST_LESSON_NAME}`}>New to Raft? Take the first lesson</a>;
  }
  if (kind !== "lesson") return null;
  const names = [...LESSONS.keys()];
  const next = names[names.indexOf(name) + 1];
  return next === undefined
    ? <a class="button primary" href="#bug=unconfirmed-read">Now take that rule out</a>
    : <a class="button primary" href={`#lesson=${next}`}>Next lesson</a>;
}
