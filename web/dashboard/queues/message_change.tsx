// Runs or discards failed or delayed messages, and shows the dialog that confirms such a change.

import type { JSX } from "preact";
import { changeMessages, type ChangeOptions, type MessageSelection } from "@raftkv/denokv/queues";
import { countWithNoun, formatInteger } from "../format.ts";
import { useSession } from "../session.ts";
import { FormDialog } from "../ui/dialog.tsx";
import { useBulkProgress } from "../ui/use_bulk.tsx";
import { QUEUE_ADAPTER } from "./use_queues.ts";

/** For each verb of a button: its past tense, and what it does. */
const VERBS = {
  Retry: [
    "Retried",
    "A retried message waits at the end of the queue, and has all its attempts again.",
  ],
  Run: ["Released", "A released message is due at once, and waits at the end of the queue."],
  Discard: ["Discarded", "A discarded message is deleted, and no listener gets it again."],
} as const;

/** A request to change the messages that the user has selected. */
export interface ChangeRequest {
  readonly verb: keyof typeof VERBS;
  readonly selection: MessageSelection;
  readonly count: number;
  /** The message's value, for display in the dialog; set only if a single message is selected. */
  readonly value?: string;
}

/** Changes the selected messages, and returns a summary of the result for the user. */
async function applyChange(
  { verb, selection }: ChangeRequest,
  options: Omit<ChangeOptions, "action">,
): Promise<string> {
  const action = verb === "Discard" ? "discard" : "run";
  const { changed, gone, unreadable } = await changeMessages(QUEUE_ADAPTER, selection, {
    ...options,
    action,
  });
  return [
    `${VERBS[verb][0]} ${countWithNoun(changed, "message")}.`,
    gone > 0 && `Skipped ${formatInteger(gone)} that had expired or had already been handled.`,
    unreadable > 0 && `Skipped ${formatInteger(unreadable)} that no listener can read.`,
  ].filter(Boolean).join(" ");
}

/** Asks for confirmation, then changes messages. Closing the dialog aborts the work. */
export function ChangeDialog({ change, onResult, onClose }: {
  readonly change: ChangeRequest;
  readonly onResult: (result: string) => void;
  readonly onClose: () => void;
}): JSX.Element {
  const { timeMs } = useSession().node;
  const { verb, selection: { path, state }, count, value } = change;
  const [done, explanation] = VERBS[verb];
  const { options, progress } = useBulkProgress(done.toLowerCase(), "message");
  return (
    <FormDialog
      title={`${verb} ${countWithNoun(count, `${state} message`)} of ${path}?`}
      verb={verb}
      change={async () => void onResult(await applyChange(change, { ...options, dateMs: timeMs }))}
      onClose={onClose}
    >
      {value !== undefined && <pre tabIndex={0}>{value}</pre>}
      <p>
        {explanation}
        {value === undefined && " Messages that arrive from now on stay in the list."}
      </p>
      {progress}
    </FormDialog>
  );
}
