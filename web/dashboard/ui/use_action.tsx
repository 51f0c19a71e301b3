// Runs a change that the user asks for, and says how it ended.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { KvError } from "@raftkv/client/node-connection";
import type { Commit } from "../api/store.ts";
import { useSession } from "../session.ts";

/** A change. It gets the same key when the user repeats it after an unknown outcome. */
export type Change = (idempotencyKey: string) => Promise<Commit | undefined>;

/** The means to run changes, one at a time. */
export interface Action {
  readonly run: (change: Change) => void;
  /** Stops offering to repeat the last one, whose inputs are no longer shown. */
  readonly dropRepeat: () => void;
  /** The progress or failure of the last one. */
  readonly outcome: JSX.Element;
}

interface Failure {
  readonly message: string;
  readonly isOutcomeUnknown: boolean;
  readonly repeat: () => void;
}

/** Whether a repeat may tell more. A browser leaves even a final refusal in doubt, as it may send copies. */
function isWorthRepeating({ code, retryable, outcome }: KvError): boolean {
  return outcome === "unknown" && (retryable || code === "internal");
}

/** Returns an action that calls `onDone` after each success. */
export function useAction(onDone: () => void = () => {}): Action {
  const { onChanged } = useSession();
  const [isRunning, setRunning] = useState(false);
  const [failure, setFailure] = useState<Failure | null>(null);
  const [mayRepeat, setMayRepeat] = useState(true);

  async function attempt(change: Change, key: string, { isRepeat = false } = {}): Promise<void> {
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
        // The refusal of a repeat says nothing about the first attempt.
        isOutcomeUnknown: error instanceof KvError && (isRepeat || isWorthRepeating(error)),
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
    dropRepeat: () => setMayRepeat(false),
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
