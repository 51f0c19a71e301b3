// The text of the present step, the question before the next, and the buttons that move between them.

import type { ComponentChildren, RefObject, VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { PlaygroundSession } from "../play/link.ts";
import { progressOf } from "../play/progress.ts";
import type { Frame } from "../record/frame.ts";
import { describeRequestOutcome, requestName } from "../record/wording.ts";
import type { Question } from "../run/scenario.ts";
import { NARROW_SCREEN_QUERY } from "./geometry.ts";
import { useArrowKeyCallback } from "./hooks.ts";
import { RuleLink } from "./rule.tsx";

/** Selects Start, Next, Skip ahead or the link to the next lesson. */
const FORWARD_SELECTOR = ".primary, .skip";

/**
 * Shows the current step of a scenario and its buttons, as long as the user has not acted on the
 * cluster.
 */
export function Steps({ session, hasMotion, hasArrowKeys, onward }: {
  readonly session: PlaygroundSession;
  readonly hasMotion: boolean;
  /** Whether Left and Right move between steps. Once the timeline is shown, they move between events. */
  readonly hasArrowKeys: boolean;
  /** The link that replaces the Next button after the last step. */
  readonly onward: ComponentChildren;
}): VNode {
  const { kind, story: { intro, steps }, player } = session;
  const { stepEnds } = player.recording;
  const { at, doneCount, isBetween } = progressOf(session);
  const [guesses, setGuesses] = useState<Readonly<Record<number, string>>>({});
  const [step, next] = [steps[at], steps[doneCount]];
  const question = isBetween ? next?.question : undefined;
  const root = useRef<HTMLDivElement>(null);
  const find = (selector: string) => root.current!.querySelector<HTMLElement>(selector);
  // A reader who comes from another lesson or from the menu has lost the focus with that link.
  const hasInteracted = useRef(kind === "lesson" && navigator.userActivation.hasBeenActive);
  // When the focused button disappears, the focus moves to the button that continues. A question gets
  // the focus as a whole, so that one Enter too many does not choose an answer.
  useLayoutEffect(() => {
    if (!hasInteracted.current || document.activeElement !== document.body) return;
    (find(".question") ?? find(FORWARD_SELECTOR) ?? find("#step"))!.focus({ preventScroll: true });
  }, [at, isBetween]);
  useScrollOnPhone(root, [at, isBetween]);
  const proceed = () => {
    if (hasMotion && isBetween) player.play();
    else player.seek(stepEnds[doneCount]!);
  };
  const onGuess = (choice: string) => {
    setGuesses({ ...guesses, [doneCount]: choice });
    proceed();
  };
  const goBack = () => player.seek(stepEnds[at - 1] ?? 0);
  useArrowKeyCallback(hasArrowKeys, (direction) => {
    hasInteracted.current = true;
    if (direction < 0) goBack();
    else if (question) find(".question button")!.focus();
    else find(FORWARD_SELECTOR)?.click();
  });
  // The requests of the first frame are those of the hidden set-up.
  const request = player.frame.requests.slice(player.recording.frames[0]!.requests.length).at(-1);
  return (
    <div class="steps" ref={root} onClickCapture={() => hasInteracted.current = true}>
      <div id="step" tabIndex={-1} aria-live="polite">
        {step?.question && <QuizAnswer question={step.question} guess={guesses[at]} />}
        <p>{step?.text ?? intro} {step?.rule && <RuleLink id={step.rule} isLong />}</p>
        {isBetween && step?.result && <p class="result">{step.result}</p>}
        {!next && kind === "from" && request && <RequestOutcome request={request} />}
      </div>
      {question && <QuizChoices key={doneCount} question={question} onGuess={onGuess} />}
      <div class="buttons">
        {!next && onward}
        {next && !question && (
          <button type="button" class={isBetween ? "primary" : "skip"} onClick={proceed}>
            {!isBetween ? "Skip ahead" : player.index === 0 ? "Start" : "Next"}
          </button>
        )}
        {kind === "lesson" && at >= 0 && (
          <>
            <span class="quiet">Step {at + 1} of {steps.length}</span>
            <button type="button" onClick={goBack}>Back</button>
          </>
        )}
      </div>
    </div>
  );
}

/**
 * On a phone, scrolls the buttons of each new step of a lesson to the bottom of the screen, so that
 * the text and the logs are above them. It leaves a reader alone who uses the timeline below.
 */
function useScrollOnPhone(root: RefObject<HTMLElement | null>, step: readonly unknown[]): void {
  useLayoutEffect(() => {
    const steps = root.current!;
    if (!matchMedia(NARROW_SCREEN_QUERY).matches || !steps.closest(".lesson")) return;
    if (document.activeElement?.closest("#time")) return;
    (steps.querySelector(".question") ?? steps).scrollIntoView({ block: "end" });
  }, step);
}

function RequestOutcome({ request }: { readonly request: Frame["requests"][number] }): VNode {
  return (
    <p>
      <b>{requestName(request)}: {describeRequestOutcome(request)}.</b>
    </p>
  );
}

/** Repeats a question with its answer, and says whether the reader's guess, if any, was right. */
function QuizAnswer({ question: { text, answer }, guess }: {
  readonly question: Question;
  readonly guess: string | undefined;
}): VNode {
  const lead = guess === answer ? "Right" : guess ? "Not quite. The answer" : "The answer";
  return (
    <p class="answer">
      <span class="quiet">{text}</span> <b>{lead}: {answer}.</b>
    </p>
  );
}

/** Shows a question. Each needs its own `key`, or the next would reuse the focused button. */
function QuizChoices(
  { question, onGuess }: {
    readonly question: Question;
    readonly onGuess: (choice: string) => void;
  },
): VNode {
  return (
    <div class="question" role="group" aria-labelledby="question" tabIndex={-1}>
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
