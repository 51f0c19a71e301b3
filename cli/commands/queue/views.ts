// `raftkv queue list` and `raftkv queue show`.

import { describeAge } from "@raftkv/core/api";
import {
  listQueues,
  type QueueMessage,
  type QueueState,
  type QueueStore,
  readFailedMessagePage,
  readOldestWaitingMessage,
} from "@raftkv/denokv/queues";
import type { Invocation } from "../../command.ts";
import { openCommandClient } from "../../connect/connection.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { countWithNoun, parseCountFlag } from "../../parse/units.ts";
import { printable } from "../../terminal/printable.ts";
import { tableLines } from "../../terminal/table.ts";
import { queueStoreOf, readQueueStateOrThrow } from "./store.ts";

const LIMIT_DEFAULT = 20;
const PAGE_MESSAGES = 1_000;

/** Lists the queues that the token may read. */
export async function list(invocation: Invocation): Promise<ExitCode> {
  const { output } = invocation;
  await using client = openCommandClient(invocation);
  const { read: readable } = (await client.describeNode()).permissions;
  const queues = await listQueues(queueStoreOf(client), { readable, dateMs: Date.now() });
  const none = readable.includes("") ? "no queues" : "no queues that this token may read";
  await output.result({
    json: queues,
    text: queues.length === 0 ? none : formatQueueTable(queues),
  });
  const failing = queues.find(({ failed }) => failed > 0);
  if (failing !== undefined) {
    await output.note(`raftkv queue show ${failing.path} prints the errors of failed messages`);
  }
  return EXIT.ok;
}

/** Shows one queue with its oldest and its failed messages. */
export async function show(
  invocation: Invocation<never, "limit">,
  path: string,
): Promise<ExitCode> {
  const { output, flags } = invocation;
  const limit = parseCountFlag(flags, "limit") ?? LIMIT_DEFAULT;
  await using client = openCommandClient(invocation);
  const store = queueStoreOf(client);
  const state = await readQueueStateOrThrow(store, path);
  const oldest = await readOldestWaitingMessage(store, path, { dateMs: Date.now() });
  const failedMessages = await readNewestFailedMessages(store, path, { limit });
  const paragraphs = [
    formatQueueTable([state]),
    ...oldest === null ? [] : [describeOldestReadyMessage(oldest)],
    ...failedMessages.map(describeFailedMessage),
  ];
  await output.result({
    json: { ...state, oldest, failedMessages },
    text: paragraphs.join("\n\n"),
  });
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

async function readNewestFailedMessages(
  store: QueueStore,
  path: string,
  { limit }: { readonly limit: number },
): Promise<QueueMessage[]> {
  const all: QueueMessage[] = [];
  let after: string | undefined;
  while (all.length < limit) {
    const page = { limit: Math.min(PAGE_MESSAGES, limit - all.length), after };
    const { messages, next } = await readFailedMessagePage(store, path, page);
    all.push(...messages);
    if (next === null) break;
    after = next;
  }
  return all;
}

function formatQueueTable(queues: readonly QueueState[]): string {
  const figures = ["READY", "OLDEST", "RUNNING", "DELAYED", "FAILED"];
  const rows = queues.map(({ path, ready, readySinceMs, running, delayed, failed }) =>
    [path, ready, describeAgeSince(readySinceMs), running, delayed, failed].map(String)
  );
  return tableLines([
    { title: "QUEUE", align: "left" },
    ...figures.map((title) => ({ title, align: "right" as const })),
  ], rows).join("\n");
}

function describeOldestReadyMessage({ timeMs, value }: QueueMessage): string {
  return `the oldest ready message has waited for ${describeAgeSince(timeMs)}\n  value: ${value}`;
}

function describeFailedMessage({ id, timeMs, attempts, error, value }: QueueMessage): string {
  const when = timeMs === null ? "" : ` ${describeAgeSince(timeMs)} ago`;
  return [
    `${printable(id)}  failed${when}, after ${countWithNoun(attempts, "attempt")}`,
    `  error: ${printable(error ?? "unknown; its listener may have been unable to decode it")}`,
    `  value: ${value}`,
  ].join("\n");
}

function describeAgeSince(timeMs: number | null): string {
  return timeMs === null ? "-" : describeAge(Math.max(0, Date.now() - timeMs));
}
