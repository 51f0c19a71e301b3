// Runs a change that the user asks for, and says how it ended.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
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
   * Hides "Repeat safely". Call it when the user edits the form, since a retry would send the old
   * input.
   */
  readonly hideRetry: () => void;
  /** An element that shows the progress or the error of the last change. */
  readonly outcome: JSX.Element;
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

/** Returns a runner for changes that the user requests. It calls `onDone` after each success. */
export function useAction(onDone: () => void = () => {}): ActionRunner {
  const { onChanged } = useSession();
  const [isRunning, setRunning] = useState(false);
  const [failure, setFailure] = useState<FailedAttempt | null>(null);
  const [mayRepeat, setMayRepeat] = useState(true);

  async function attempt(
    change: PerformChange,
    key: string,
    { isRepeat = false } = {},
  ): Promise<void> {
    setRunning(true);
    setFailure(null);
    setMayRepeat(true);
    try {
      onChanged(await change(key));
      onDone();
    } catch (error) {
      onChanged();
      setFailure({
        message: (error as Error).message,
        // If a retry is rejected, the outcome of the first attempt is still unknown.
        isOutcomeUnknown: error instanceof KvError &&
          (isRepeat || couldRetryResolveUnknownOutcome(error)),
        repeat: () => attempt(change, key, { isRepeat: true }),
      });
    }
    setRunning(false);
  }

  return {
    run: (change) => {
      // `randomUUID` exists only over TLS and on localhost.
      if (!isRunning) attempt(change, crypto.getRandomValues(new Uint32Array(4)).join("-"));
    },
    hideRetry: () => setMayRepeat(false),
    outcome: (
      <div role="status">
        {isRunning && <p class="quiet">Waiting for a majority…</p>}
        {failure && (
          <p class="notice bad">
            {failure.message}
            {failure.isOutcomeUnknown && " The change may have taken effect. "}
            {failure.isOutcomeUnknown && mayRepeat && (
              <button type="button" onClick={failure.repeat}>Repeat safely</button>
            )}
          </p>
        )}
      </div>
    ),
  };
}
