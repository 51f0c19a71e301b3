/**
 * The panel that tells the story of a run: its steps, its questions, and the verdict on its writes.
 *
 * @module
 */

import type { VNode } from "preact";
import { useRef, useState } from "preact/hooks";
import type { Session } from "../play/link.ts";
import type { Frame } from "../record/frame.ts";
import { safetyOf } from "../record/verdict.ts";
import { outcomeName, requestName } from "../record/wording.ts";
import { FRAMES_MAX } from "../run/run.ts";
import type { Question } from "../run/scenario.ts";
import { LESSONS } from "../scenarios/lessons.ts";
import { BugPatch, RuleLink } from "./rule.tsx";

const KINDS = {
  nodes: "Sandbox",
  lesson: "Lesson",
  bug: "Take a rule out",
  from: "What if",
  seed: "Simulator",
};

interface Props {
  readonly session: Session;
  readonly hasMotion: boolean;
}

/** The story at the present frame. */
export function Guide({ session, hasMotion }: Props): VNode {
  const { kind, fields, story, player, hasDiverged } = session;
  const isScripted = story.steps.length > 0 && player.recording.moves.length === 0;
  const isTelling = isScripted && player.index < player.recording.stepEnds.at(-1)!;
  const bug = fields.has("fixed") ? null : fields.get("bug");
  return (
    <section id="guide" aria-label="Guide">
      <p class="eyebrow">{KINDS[kind]}</p>
      <h2>{story.title}</h2>
      {hasDiverged && (
        <p class="verdict broken" role="alert">
          This run differs from the one that was linked: its digest does not match. The link comes
          from another version of the code.
        </p>
      )}
      {(kind !== "lesson" || (player.index === 0 && !player.isPlaying)) && <p>{story.intro}</p>}
      {bug !== null && <BugPatch name={bug} />}
      {isScripted && <Steps session={session} hasMotion={hasMotion} />}
      {!isScripted && story.steps.length > 0 && <p>You have taken over from the script.</p>}
      {kind !== "seed" && !player.canAct && (
        <p>A run ends after {FRAMES_MAX} events. Go back in time, or start a new one.</p>
      )}
      <Verdict
        frame={player.frame}
        showsSafety={!isTelling && !(isScripted && kind === "lesson")}
      />
      {!isTelling && <Onward session={session} />}
    </section>
  );
}

function Steps({ session: { kind, story: { steps }, player }, hasMotion }: Props): VNode {
  const [guesses, setGuesses] = useState<Readonly<Record<number, string>>>({});
  const text = useRef<HTMLDivElement>(null);
  const { index, recording: { stepEnds } } = player;
  const doneCount = stepEnds.filter((end) => end <= index).length;
  const next = steps[doneCount];
  const isBetween = next === undefined ||
    (!player.isPlaying && index === (stepEnds[doneCount - 1] ?? 0));
  const at = Math.max(isBetween ? doneCount - 1 : doneCount, kind === "lesson" ? -1 : 0);
  const step = steps[at];
  const question = isBetween ? next?.question : undefined;
  const proceed = () => {
    if (hasMotion && isBetween) player.play();
    else player.seek(stepEnds[doneCount]!);
  };
  const onGuess = (choice: string) => {
    setGuesses({ ...guesses, [doneCount]: choice });
    // The chosen button disappears, and must not take the focus with it.
    text.current?.focus({ preventScroll: true });
    proceed();
  };
  const answer = step?.question?.answer;
  const request = player.frame.requests.at(-1);
  return (
    <>
      <div id="step" ref={text} tabIndex={-1} aria-live="polite">
        {answer && at in guesses && (
          <p>
            <b>{guesses[at] === answer ? "Right" : "Not quite. The answer"}: {answer}.</b>
          </p>
        )}
        {step && (
          <p>
            {step.text} <RuleLink id={step.rule} isLong />
          </p>
        )}
        {!next && kind === "lesson" && (
          <p>
            <b>Your turn.</b> The cluster is yours: write, or break something.
          </p>
        )}
        {!next && kind === "from" && request && (
          <p>
            <b>{requestName(request)}: {outcomeName(request)}.</b>
          </p>
        )}
      </div>
      {question && <Choices question={question} onGuess={onGuess} />}
      {next && (
        <div class="bar">
          {!question && (
            <button type="button" class={isBetween ? "primary" : ""} onClick={proceed}>
              {!isBetween ? "Skip ahead" : index === 0 ? "Start" : "Next"}
            </button>
          )}
          {steps.length > 1 && at >= 0 && (
            <span class="quiet">Step {at + 1} of {steps.length}</span>
          )}
        </div>
      )}
    </>
  );
}

function Choices(
  { question, onGuess }: {
    readonly question: Question;
    readonly onGuess: (choice: string) => void;
  },
): VNode {
  return (
    <div class="question" role="group" aria-labelledby="question">
      <p id="question">
        <b>Your guess.</b> {question.text}
      </p>
      <div class="buttons">
        {question.choices.map((choice) => (
          <button
            key={choice}
            type="button"
            onClick={() => onGuess(choice)}
          >
            {choice}
          </button>
        ))}
      </div>
    </div>
  );
}

function Verdict(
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
  const safety = safetyOf(frame);
  return (
    <p id="verdict" class="verdict">
      <b>{safety ? "No acknowledged write is lost." : "Every invariant holds."}</b> {safety}
    </p>
  );
}

function Onward({ session: { kind, fields } }: Pick<Props, "session">): VNode | null {
  const name = fields.get(kind) ?? "";
  if (kind === "bug") {
    return fields.has("fixed")
      ? <a class="button" href={`#bug=${name}`}>Take the rule out</a>
      : <a class="button primary" href={`#bug=${name}&fixed`}>Put the rule back</a>;
  }
  const names = [...LESSONS.keys()];
  if (kind === "nodes") {
    return <a href={`#lesson=${names[0]}`}>New to Raft? Take the first lesson</a>;
  }
  if (kind !== "lesson") return null;
  const next = names[names.indexOf(name) + 1];
  return next === undefined
    ? <a class="button primary" href="#bug=unconfirmed-read">Now take that rule out</a>
    : <a class="button primary" href={`#lesson=${next}`}>Next lesson</a>;
}
