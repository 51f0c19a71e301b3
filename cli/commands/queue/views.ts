// `raftkv queue list` and `raftkv queue show`.

import { describeAge } from "@raftkv/core/api";
import { listQueues, type QueueState } from "@raftkv/core/queues";
import {
  type MessagePage,
  type QueueMessage,
  readDelayedMessagePage,
  readFailedMessagePage,
  readOldestWaitingMessage,
} from "@raftkv/denokv/queues";
import type { Invocation } from "../../command.ts";
import { openCommandClient } from "../../connect/connection.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { countWithNoun, parseCountFlag } from "../../parse/units.ts";
import { printable } from "../../terminal/printable.ts";
import { tableLines } from "../../terminal/table.ts";
import { openQueue, queueStoreOf } from "./store.ts";

const LIMIT_DEFAULT = 20;
const PAGE_MESSAGES = 1_000;

/** Lists the queues that the token may read. */
export async function list(invocation: Invocation): Promise<ExitCode> {
  const { output } = invocation;
  await using client = openCommandClient(invocation);
  const { permissions: { read: readable }, timeMs: dateMs } = await client.describeNode();
  const { queues } = await listQueues(queueStoreOf(client), { readable, dateMs });
  const none = readable.includes("") ? "no queues" : "no queues that this token may read";
  await output.result({
    json: queues,
    text: queues.length === 0 ? none : formatQueues(queues, dateMs),
  });
  const failing = queues.find(({ failed }) => failed > 0);
  if (failing !== undefined) {
    await output.note(`raftkv queue show ${failing.path} prints the errors of failed messages`);
  }
  return EXIT.ok;
}

/** Shows one queue with its oldest, its delayed and its failed messages. */
export async function show(
  invocation: Invocation<never, "limit">,
  path: string,
): Promise<ExitCode> {
  const { output, flags } = invocation;
  const limit = parseCountFlag(flags, "limit") ?? LIMIT_DEFAULT;
  await using client = openCommandClient(invocation);
  const { store, state, dateMs } = await openQueue(client, path);
  const oldest = await readOldestWaitingMessage(store, path, { dateMs });
  const delayedMessages = await readPages(
    (page) => readDelayedMessagePage(store, path, { ...page, dateMs }),
    limit,
  );
  const failedMessages = await readPages((page) => readFailedMessagePage(store, path, page), limit);
  const paragraphs = [
    formatQueues([state], dateMs),
    ...oldest === null ? [] : [describeOldestReadyMessage(oldest, dateMs)],
    ...delayedMessages.map((message) => describeDelayedMessage(message, dateMs)),
    ...failedMessages.map((message) => describeFailedMessage(message, dateMs)),
  ];
  await output.result({
    json: { ...state, oldest, delayedMessages, failedMessages },
    text: paragraphs.join("\n\n"),
  });
  if (state.delayed > limit) {
    await output.note(
      `these are the next ${limit} of ${state.delayed} delayed; --limit shows more`,
    );
  }
  if (state.failed > limit) {
    await output.note(`these are the newest ${limit} of ${state.failed}; --limit shows more`);
  }
  if (state.failed > 0) {
    await output.note(
      `raftkv queue retry ${path} and raftkv queue discard ${path} take ids, or --all`,
    );
  }
  return EXIT.ok;
}

async function readPages(
  read: (page: { limit: number; after: string | undefined }) => Promise<MessagePage>,
  limit: number,
): Promise<QueueMessage[]> {
  const all: QueueMessage[] = [];
  let after: string | undefined;
  while (all.length < limit) {
    const page = { limit: Math.min(PAGE_MESSAGES, limit - all.length), after };
    const { messages, next } = await read(page);
    all.push(...messages);
    if (next === null) break;
    after = next;
  }
  return all;
}

/** Returns the table of queues, and below it their pauses and schedules. */
function formatQueues(queues: readonly QueueState[], dateMs: number): string {
  const figures = ["READY", "OLDEST", "RUNNING", "DELAYED", "FAILED"];
  const rows = queues.map(({ path, ready, readySinceMs, running, delayed, failed }) =>
    [path, ready, describeSpan(readySinceMs, dateMs), running, delayed, failed].map(String)
  );
  const table = tableLines([
    { title: "QUEUE", align: "left" },
    ...figures.map((title) => ({ title, align: "right" as const })),
  ], rows).join("\n");
  return [table, ...queues.flatMap((queue) => describeControls(queue, dateMs))].join("\n\n");
}

function describeControls({ path, isPaused, schedule }: QueueState, dateMs: number): string[] {
  if (schedule === null) return isPaused ? [`${path} is paused`] : [];
  const { expression, timeZone, nextMs, isOverdue, lastRun } = schedule;
  const mark = isPaused ? ", paused" : isOverdue ? ", overdue" : "";
  const result = lastRun?.error ? `failed: ${printable(lastRun.error)}` : "succeeded";
  return [[
    `${path}  ${printable(`"${expression}" in ${timeZone}`)}${mark}`,
    `  last run: ${
      lastRun === null ? "none" : `${describeTime(lastRun.endedMs, dateMs)}, ${result}`
    }`,
    `  next time: ${describeTime(nextMs, dateMs)}`,
  ].join("\n")];
}

function describeOldestReadyMessage({ timeMs, value }: QueueMessage, dateMs: number): string {
  return `the oldest ready message has waited for ${
    describeSpan(timeMs, dateMs)
  }\n  value: ${value}`;
}

function describeDelayedMessage(message: QueueMessage, dateMs: number): string {
  const { id, timeMs, attempts, error, repeatMs, value } = message;
  const facts = [
    `due ${describeTime(timeMs, dateMs)}`,
    ...attempts === 0 ? [] : [`after ${countWithNoun(attempts, "failed attempt")}`],
    ...repeatMs === null ? [] : [`repeats every ${describeAge(repeatMs)}`],
  ];
  return [
    `${printable(id)}  ${facts.join(", ")}`,
    ...error === null ? [] : [`  last error: ${printable(error)}`],
    `  value: ${value}`,
  ].join("\n");
}

function describeFailedMessage(message: QueueMessage, dateMs: number): string {
  const { id, timeMs, attempts, error, value } = message;
  const when = timeMs === null ? "" : ` ${describeSpan(timeMs, dateMs)} ago`;
  return [
    `${printable(id)}  failed${when}, after ${countWithNoun(attempts, "attempt")}`,
    `  error: ${printable(error ?? "unknown; its listener may have been unable to decode it")}`,
    `  value: ${value}`,
  ].join("\n");
}

function describeTime(timeMs: number | null, dateMs: number): string {
  if (timeMs === null) return "unknown";
  const span = describeAge(Math.abs(timeMs - dateMs));
  const time = new Date(timeMs).toISOString().replace(/\.\d+/, "");
  return `${time} (${timeMs > dateMs ? `in ${span}` : `${span} ago`})`;
}

function describeSpan(fromMs: number | null, dateMs: number): string {
  return fromMs === null ? "-" : describeAge(Math.max(0, dateMs - fromMs));
}
