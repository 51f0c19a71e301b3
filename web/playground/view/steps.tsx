// The text of the present step, the question before the next, and the buttons that move between them.

import type { ComponentChildren, VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Session } from "../play/link.ts";
import { progressOf } from "../play/progress.ts";
import { outcomeName, requestName } from "../record/wording.ts";
import type { Question } from "../run/scenario.ts";
import { RuleLink } from "./rule.tsx";

/** The steps of a story that the reader has not taken over. */
export function Steps({ session, hasMotion, onward }: {
  readonly session: Session;
  readonly hasMotion: boolean;
  /** Takes the place of Next after the last step. */
  readonly onward: ComponentChildren;
}): VNode {
  const { kind, story: { intro, steps }, player } = session;
  const { stepEnds } = player.recording;
  const { at, doneCount, isBetween } = progressOf(session);
  const [guesses, setGuesses] = useState<Readonly<Record<number, string>>>({});
  const [step, next] = [steps[at], steps[doneCount]];
  const question = isBetween ? next?.question : undefined;
  const text = useRef<HTMLDivElement>(null);
  const hasClicked = useRef(false);
  // A button that disappears must not take the focus with it.
  useLayoutEffect(() => {
    if (!hasClicked.current || document.activeElement !== document.body) return;
    text.current?.focus({ preventScroll: true });
  }, [at, isBetween]);
  const proceed = () => {
    if (hasMotion && isBetween) player.play();
    else player.seek(stepEnds[doneCount]!);
  };
  const onGuess = (choice: string) => {
    setGuesses({ ...guesses, [doneCount]: choice });
    proceed();
  };
  const answer = step?.question?.answer;
  const request = player.frame.requests.at(-1);
  return (
    <div class="steps" onClickCapture={() => hasClicked.current = true}>
      <div id="step" ref={text} tabIndex={-1} aria-live="polite">
        {answer && at in guesses && (
          <p>
            <b>{guesses[at] === answer ? "Right" : "Not quite. The answer"}: {answer}.</b>
          </p>
        )}
        <p>{step?.text ?? intro} {step?.rule && <RuleLink id={step.rule} isLong />}</p>
        {isBetween && step?.result && <p class="result">{step.result}</p>}
        {!next && kind === "from" && request && (
          <p>
            <b>{requestName(request)}: {outcomeName(request)}.</b>
          </p>
        )}
      </div>
      {question && <Choices question={question} onGuess={onGuess} />}
      <div class="buttons">
        {!next && onward}
        {next && !question && (
          <button type="button" class={isBetween ? "primary" : ""} onClick={proceed}>
            {!isBetween ? "Skip ahead" : player.index === 0 ? "Start" : "Next"}
          </button>
        )}
        {kind === "lesson" && at >= 0 && (
          <>
            <button type="button" onClick={() => player.seek(stepEnds[at - 1] ?? 0)}>Back</button>
            <span class="quiet">Step {at + 1} of {steps.length}</span>
          </>
        )}
      </div>
    </div>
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
