// `raftkv queue retry` and `raftkv queue discard`.

import {
  discardFailed,
  type FailedMessageCounts,
  type FailedMessageSelection,
  type QueueStore,
  readFailedMessageEntry,
  retryFailed,
  type RetryOrDiscardOptions,
} from "@raftkv/denokv/queues";
import type { Invocation } from "../../command.ts";
import { openCommandClient } from "../../connect/connection.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { CommandFailure, reasonWithoutFullStop, UsageError } from "../../failures.ts";
import { countWithNoun } from "../../parse/units.ts";
import { listenForStop } from "../../stop_signal.ts";
import { confirm } from "../../terminal/confirm.ts";
import { printable } from "../../terminal/printable.ts";
import { withProgress } from "../../terminal/progress.ts";
import { queueStoreOf, readQueueStateOrThrow } from "./store.ts";

/** The failed messages that the command line selects, and their number. */
type SelectedFailedMessages = FailedMessageSelection & { readonly count: number };

/** Retries failed messages. It fails if one of them cannot be retried. */
export async function retry(invocation: Invocation<"all">): Promise<ExitCode> {
  const { output } = invocation;
  await using client = openCommandClient(invocation, { isLong: true, isBulk: true });
  const store = queueStoreOf(client);
  const selected = await selectFailedMessages(invocation, store);
  const { changed, gone, unreadable } = await runChangeWithProgress(invocation, {
    total: selected.count,
    work: (options) => retryFailed(store, selected, { ...options, dateMs: Date.now() }),
  });
  const text = `retried ${countWithNoun(changed, "message")}`;
  await output.result({ json: { retried: changed, gone, unreadable }, text });
  if (unreadable === 0) return EXIT.ok;
  await output.note(`left ${countWithNoun(unreadable, "message")} that no listener can read`);
  return EXIT.failed;
}

/** Deletes failed messages, once the user has agreed. */
export async function discard(invocation: Invocation<"all" | "yes">): Promise<ExitCode> {
  const { output } = invocation;
  await using client = openCommandClient(invocation, { isLong: true, isBulk: true });
  const store = queueStoreOf(client);
  const selected = await selectFailedMessages(invocation, store);
  const explanation =
    `This deletes ${countWithNoun(selected.count, "failed message")} of the queue ` +
    `${selected.path}. No listener will get ${selected.count === 1 ? "it" : "them"} again.`;
  if (selected.count > 0) {
    await confirm(invocation, { explanation, refusal: "Nothing was deleted" });
  }
  const { changed, gone } = await runChangeWithProgress(invocation, {
    total: selected.count,
    work: (options) => discardFailed(store, selected, options),
  });
  const text = `discarded ${countWithNoun(changed, "message")}`;
  await output.result({ json: { discarded: changed, gone }, text });
  return EXIT.ok;
}

/** Reads the arguments, and checks that each id names a failed message. */
async function selectFailedMessages(
  { positionals, flags }: Invocation<"all">,
  store: QueueStore,
): Promise<SelectedFailedMessages> {
  const path = positionals[0]!;
  const ids = [...new Set(positionals.slice(1))];
  if (flags.has("all") === ids.length > 0) {
    throw new UsageError("Cannot choose the messages: Give the queue, then either ids or --all");
  }
  const { failed, revision } = await readQueueStateOrThrow(store, path);
  if (flags.has("all")) return { path, revision, count: failed };
  for (const id of ids) {
    if (await readFailedMessageEntry(store, { path, id }) !== null) continue;
    throw new CommandFailure(
      `No such failed message: ${printable(id)}; raftkv queue show ${path} lists them`,
      { code: "message_not_found", exitCode: EXIT.notFound },
    );
  }
  return { path, ids, count: ids.length };
}

/**
 * Runs a retry or discard with a progress bar. If it stops partway, the error says how many
 * messages are done.
 */
async function runChangeWithProgress(
  { context, output }: Invocation,
  { total, work }: {
    readonly total: number;
    work(options: RetryOrDiscardOptions): Promise<FailedMessageCounts>;
  },
): Promise<FailedMessageCounts> {
  using stop = listenForStop(context);
  let done = 0;
  const handled = await withProgress(context.stderr, { unit: "messages", total }, (show) => {
    return work({ signal: stop.signal, onProgress: (messages) => show(done = messages) });
  }).catch((error) => {
    if (done === 0) throw error;
    throw new CommandFailure(
      `Stopped after ${done} of ${total} messages: ${reasonWithoutFullStop(error)}; run it again`,
      {
        code: "incomplete",
        exitCode: EXIT.unknown,
      },
    );
  });
  if (handled.gone > 0) {
    await output.note(
      `skipped ${
        countWithNoun(handled.gone, "message")
      } that expired or that someone else already handled`,
    );
  }
  return handled;
}
