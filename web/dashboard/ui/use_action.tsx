// Runs a change that the user asks for, and says how it ended.

import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { KvError } from "@raftkv/client/node-connection";
import type { Commit } from "../api/store.ts";
import { useSession } from "../session.ts";

/**
 * A function that performs a change. A retry after an unknown outcome gets the same idempotency key.
 */
type PerformChange = (idempotencyKey: string) => Promise<Commit | undefined>;

/** The result of `useAction`: runs one change at a time, and displays its progress or error. */
interface ActionRunner {
  readonly run: (change: PerformChange) => void;
  /**
   * Call it when the user edits the form. It removes the error, which was about the old input. An
   * unknown outcome stays, but without "Repeat safely", which would send the old input.
   */
  readonly onEdited: () => void;
  /** Call it when the user closes the form, and so has seen its error. */
  readonly onDismissed: () => void;
  /** An element that shows the progress or the error of the last change. */
  readonly outcome: JSX.Element;
}

interface ActionOptions {
  /** Names the change in a message that appears outside its form. */
  readonly title: string;
  /** What the user must know or do if the change took effect although its response was lost. */
  readonly lostResponseAdvice?: string | undefined;
  /** Called after each success. */
  readonly onDone?: (() => void) | undefined;
}

interface FailedAttempt {
  readonly message: string;
  readonly isOutcomeUnknown: boolean;
  readonly repeat: () => void;
}

/**
 * Whether a retry could resolve an unknown outcome. In a browser even a non-retryable rejection has
 * an unknown outcome, because the browser may have sent the request twice; retrying that would not
 * help.
 */
function couldRetryResolveUnknownOutcome({ code, retryable, outcome }: KvError): boolean {
  return outcome === "unknown" && (retryable || code === "internal");
}

/**
 * Returns a runner for changes that the user requests.
 *
 * A change can remove its own form, for example with the key that it renames, and the user can close
 * a form that still waits. A failure that the form can no longer show appears on the page.
 */
export function useAction({ title, lostResponseAdvice = "", onDone }: ActionOptions): ActionRunner {
  const { onChanged, onStrayFailure } = useSession();
  const [isRunning, setRunning] = useState(false);
  const [failure, setFailure] = useState<FailedAttempt | null>(null);
  const [mayRepeat, setMayRepeat] = useState(true);
  const form = useRef({ isGone: false, unreadFailure: "" }).current;
  useLayoutEffect(() => () => {
    form.isGone = true;
    if (form.unreadFailure) onStrayFailure(form.unreadFailure);
  }, []);

  async function attempt(
    change: PerformChange,
    key: string,
    { isRepeat = false } = {},
  ): Promise<void> {
    setRunning(true);
    setFailure(null);
    setMayRepeat(true);
    form.unreadFailure = "";
    try {
      onChanged(await change(key));
      onDone?.();
    } catch (error) {
      onChanged();
      // If a retry is rejected, the outcome of the first attempt is still unknown.
      const isOutcomeUnknown = error instanceof KvError &&
        (isRepeat || couldRetryResolveUnknownOutcome(error));
      const message = (error as Error).message +
        (isOutcomeUnknown ? ` The change may have taken effect. ${lostResponseAdvice}` : "");
      const repeat = () => attempt(change, key, { isRepeat: true });
      setFailure({ message, isOutcomeUnknown, repeat });
      const titled = `${title.replace(/\?$/, "")}: ${message}`;
      if (isOutcomeUnknown) form.unreadFailure = titled;
      // Closing the dialog of a bulk change aborts it, as the user intends.
      if (form.isGone && (error as Error).name !== "AbortError") onStrayFailure(titled);
    }
    setRunning(false);
  }

  return {
    run: (change) => {
      // `randomUUID` exists only over TLS and on localhost.
      if (!isRunning) attempt(change, crypto.getRandomValues(new Uint32Array(4)).join("-"));
    },
    onEdited: () => {
      setMayRepeat(false);
      setFailure((last) => last?.isOutcomeUnknown ? last : null);
    },
    onDismissed: () => form.unreadFailure = "",
    outcome: (
      <div role="status">
        {isRunning && <p class="quiet">Waiting for a majority…</p>}
        {failure && (
          <p class="notice bad">
            {failure.message}{" "}
            {failure.isOutcomeUnknown && mayRepeat && (
              <button type="button" onClick={failure.repeat}>Repeat safely</button>
            )}
          </p>
        )}
      </div>
    ),
  };
}
