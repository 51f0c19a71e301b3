// Retries or discards failed messages, and shows the dialog that confirms such a change.

import type { JSX } from "preact";
import {
  discardFailed,
  type FailedMessageSelection,
  retryFailed,
  type RetryOrDiscardOptions,
} from "@raftkv/denokv/queues";
import { countWithNoun, formatInteger } from "../format.ts";
import { useSession } from "../session.ts";
import { FormDialog } from "../ui/dialog.tsx";
import { useBulkProgress } from "../ui/use_bulk.tsx";
import { QUEUE_ADAPTER } from "./use_queues.ts";

/** A request to retry or discard the failed messages that the user has selected. */
export interface RetryOrDiscardRequest {
  readonly verb: "Retry" | "Discard";
  readonly selection: FailedMessageSelection;
  readonly count: number;
  /** The message's value, for display in the dialog; set only if a single message is selected. */
  readonly value?: string;
}

/** Retries or discards the selected messages, and returns a summary of the result for the user. */
export async function retryOrDiscard(
  { verb, selection }: RetryOrDiscardRequest,
  options: RetryOrDiscardOptions & { readonly dateMs: number },
): Promise<string> {
  const work = verb === "Retry" ? retryFailed : discardFailed;
  const { changed, gone, unreadable } = await work(QUEUE_ADAPTER, selection, options);
  return [
    `${verb === "Retry" ? "Retried" : "Discarded"} ${countWithNoun(changed, "message")}.`,
    gone > 0 && `Skipped ${formatInteger(gone)} that had expired or had already been handled.`,
    unreadable > 0 && `Skipped ${formatInteger(unreadable)} that no listener can read.`,
  ].filter(Boolean).join(" ");
}

/**
 * Asks for confirmation, then retries or discards failed messages. Closing the dialog aborts the
 * work.
 */
export function RetryOrDiscardDialog({ change, onResult, onClose }: {
  readonly change: RetryOrDiscardRequest;
  readonly onResult: (result: string) => void;
  readonly onClose: () => void;
}): JSX.Element {
  const { timeMs } = useSession().node;
  const { verb, selection: { path }, count, value } = change;
  const { options, progress } = useBulkProgress(
    verb === "Retry" ? "retried" : "discarded",
    "message",
  );
  return (
    <FormDialog
      title={`${verb} ${countWithNoun(count, "failed message")} of ${path}?`}
      verb={verb}
      change={async () =>
        void onResult(await retryOrDiscard(change, { ...options, dateMs: timeMs }))}
      onClose={onClose}
    >
      {value !== undefined && <pre tabIndex={0}>{value}</pre>}
      <p>
        {verb === "Retry"
          ? "A retried message waits at the end of the queue, and has all its attempts again."
          : "A discarded message is deleted, and no listener gets it again."}
        {value === undefined && " Messages that fail from now on stay in the list."}
      </p>
      {progress}
    </FormDialog>
  );
}
