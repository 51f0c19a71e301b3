// `raftkv queue retry`, `run` and `discard`.

import type { Client } from "@raftkv/client";
import { isSchedulePath } from "@raftkv/core/queues";
import {
  type ChangeCounts,
  changeMessages,
  type ChangeOptions,
  type MessageSelection,
  type MessageState,
  readMessageEntry,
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
import { runScheduleNow } from "./controls.ts";
import { type OpenQueue, openQueue } from "./store.ts";

/** The messages that the command line selects, and their number. */
type SelectedMessages = MessageSelection & Omit<OpenQueue, "state"> & { readonly count: number };

/** Retries failed messages. It fails if one of them cannot be retried. */
export function retry(invocation: Invocation<"all">): Promise<ExitCode> {
  return makeReady(invocation, "failed");
}

/** Runs delayed messages now. For a schedule without a selection, it asks for a run. */
export function run(invocation: Invocation<"all">): Promise<ExitCode> {
  const { positionals: [path = "", ...ids], flags } = invocation;
  const isForSchedule = isSchedulePath(path) && ids.length === 0 && !flags.has("all");
  return isForSchedule ? runScheduleNow(invocation, path) : makeReady(invocation, "delayed");
}

async function makeReady(invocation: Invocation<"all">, state: MessageState): Promise<ExitCode> {
  const { output } = invocation;
  await using client = openCommandClient(invocation, { isLong: true, isBulk: true });
  const selected = await selectMessages(invocation, { client, state });
  const { changed, gone, unreadable } = await changeWithProgress(invocation, selected, "run");
  const verb = state === "failed" ? "retried" : "released";
  const text = `${verb} ${countWithNoun(changed, "message")}`;
  await output.result({ json: { [verb]: changed, gone, unreadable }, text });
  if (unreadable === 0) return EXIT.ok;
  await output.note(`left ${countWithNoun(unreadable, "message")} that no listener can read`);
  return EXIT.failed;
}

/** Deletes failed or delayed messages, once the user has agreed. */
export async function discard(
  invocation: Invocation<"all" | "yes" | "delayed">,
): Promise<ExitCode> {
  const { output, flags } = invocation;
  await using client = openCommandClient(invocation, { isLong: true, isBulk: true });
  const state = flags.has("delayed") ? "delayed" : "failed";
  const selected = await selectMessages(invocation, { client, state });
  const explanation =
    `This deletes ${countWithNoun(selected.count, `${state} message`)} of the queue ` +
    `${selected.path}. No listener will get ${selected.count === 1 ? "it" : "them"} again.`;
  if (selected.count > 0) {
    await confirm(invocation, { explanation, refusal: "Nothing was deleted" });
  }
  const { changed, gone } = await changeWithProgress(invocation, selected, "discard");
  const text = `discarded ${countWithNoun(changed, "message")}`;
  await output.result({ json: { discarded: changed, gone }, text });
  return EXIT.ok;
}

/** Reads the arguments, and checks that each id names a message in that state. */
async function selectMessages(
  { positionals, flags }: Invocation<"all">,
  { client, state }: { readonly client: Client; readonly state: MessageState },
): Promise<SelectedMessages> {
  const path = positionals[0]!;
  const ids = [...new Set(positionals.slice(1))];
  if (flags.has("all") === ids.length > 0) {
    throw new UsageError("Cannot choose the messages: Give the queue, then either ids or --all");
  }
  const { store, state: queue, dateMs } = await openQueue(client, path);
  const common = { store, dateMs, path, state };
  if (flags.has("all")) return { ...common, revision: queue.revision, count: queue[state] };
  for (const id of ids) {
    if (await readMessageEntry(store, { path, state, id }) !== null) continue;
    throw new CommandFailure(
      `No such ${state} message: ${printable(id)}; raftkv queue show ${path} lists them`,
      { code: "message_not_found", exitCode: EXIT.notFound },
    );
  }
  return { ...common, ids, count: ids.length };
}

/** Changes messages with a progress bar. If it stops partway, the error says how many are done. */
async function changeWithProgress(
  { context, output }: Invocation,
  { store, dateMs, count: total, ...selection }: SelectedMessages,
  action: ChangeOptions["action"],
): Promise<ChangeCounts> {
  using stop = listenForStop(context);
  let done = 0;
  const handled = await withProgress(context.stderr, { unit: "messages", total }, (show) => {
    const onProgress = (messages: number) => show(done = messages);
    return changeMessages(store, selection, { action, dateMs, signal: stop.signal, onProgress });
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
