// The failed or the delayed messages of a queue, with their errors.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { printable } from "@raftkv/core/api/printable";
import { prefixOfQueue, type QueueState } from "@raftkv/core/queues";
import {
  type MessageState,
  type QueueMessage,
  readDelayedMessagePage,
  readFailedMessagePage,
} from "@raftkv/denokv/queues";
import { countWithNoun, formatDuration } from "../format.ts";
import { isUnderAnyPrefix } from "../permissions.ts";
import { hrefOf, hrefOfKey } from "../route.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { QueryResultView } from "../ui/loaded.tsx";
import { Time } from "../ui/time.tsx";
import { useStoreQuery } from "../ui/use_query.ts";
import { ChangeDialog, type ChangeRequest } from "./message_change.tsx";
import { QUEUE_ADAPTER } from "./use_queues.ts";

const PAGE_SIZE = 20;

const STATES = {
  failed: {
    title: "Failed",
    verb: "Retry",
    pages: ["Newest", "Older"],
    read: readFailedMessagePage,
    hint: "A message whose last attempt has failed stays here for seven days.",
  },
  delayed: {
    title: "Delayed",
    verb: "Run",
    pages: ["Earliest", "Later"],
    read: readDelayedMessagePage,
    hint: "A message waits here for its delay, its retry or its next repetition.",
  },
} as const;

/**
 * Lists a queue's failed messages, newest first, or its delayed ones, earliest first. It offers to run
 * and discard them if the user may write the queue.
 */
export function MessagesCard(
  { queue, state }: { readonly queue: QueueState; readonly state: MessageState },
): JSX.Element {
  const { route, node: { permissions, timeMs: dateMs } } = useSession();
  const { path, revision, [state]: count } = queue;
  const { title, verb, read, hint } = STATES[state];
  const after = route.after?.startsWith(`${state}:`)
    ? route.after.slice(state.length + 1)
    : undefined;
  const [asked, ask] = useState<ChangeRequest | null>(null);
  const [result, setResult] = useState("");
  const mayChange = isUnderAnyPrefix(permissions.write, prefixOfQueue(path));
  const load = () => read(QUEUE_ADAPTER, path, { limit: PAGE_SIZE, after, dateMs });
  const all = { selection: { path, state, revision }, count };
  // The lists move by themselves, so a dialog shows which message a click has hit.
  const change = ({ id, value }: QueueMessage, verb: ChangeRequest["verb"]) =>
    ask({ verb, selection: { path, state, ids: [id] }, count: 1, value });
  return (
    <Card
      id={state}
      title={`${title} messages of ${path}`}
      controls={mayChange && count > 0 && (
        <div class="row">
          <button type="button" onClick={() => ask({ verb: "Discard", ...all })}>
            Discard all {state}
          </button>
          <button type="button" class="primary" onClick={() => ask({ verb, ...all })}>
            {verb} all
          </button>
        </div>
      )}
    >
      <QueryResultView query={useStoreQuery(load, { key: [path, after] })}>
        {({ messages, next }) => (
          <>
            {messages.length === 0 && (
              <p class="quiet">None{after !== undefined && " on this page"}. {hint}</p>
            )}
            <ul class="messages">
              {messages.map((message) => (
                <MessageItem
                  key={message.id}
                  message={message}
                  state={state}
                  onChange={mayChange ? (verb) => change(message, verb) : undefined}
                />
              ))}
            </ul>
            <PageLinks path={path} state={state} isFirst={after === undefined} next={next} />
          </>
        )}
      </QueryResultView>
      <div role="status" class="in-view">{result && <p class="notice">{result}</p>}</div>
      {asked && <ChangeDialog change={asked} onResult={setResult} onClose={() => ask(null)} />}
    </Card>
  );
}

function PageLinks({ path, state, isFirst, next }: {
  readonly path: string;
  readonly state: MessageState;
  readonly isFirst: boolean;
  readonly next: string | null;
}): JSX.Element {
  const [first, following] = STATES[state].pages;
  const route = { page: "queues", queue: path } as const;
  return (
    <div class="row end">
      {!isFirst && <a href={hrefOf(route)}>{first}</a>}
      {next !== null && <a href={hrefOf({ ...route, after: `${state}:${next}` })}>{following}</a>}
    </div>
  );
}

function MessageItem({ message, state, onChange }: {
  readonly message: QueueMessage;
  readonly state: MessageState;
  /** Undefined if the user may not write the queue. */
  readonly onChange: ((verb: ChangeRequest["verb"]) => void) | undefined;
}): JSX.Element {
  const { key, timeMs, attempts, repeatMs, value, isRetryable } = message;
  const id = printable(message.id);
  const error = message.error ??
    (state === "failed" ? "Unknown error. Its listener may have been unable to decode it." : null);
  const verbs = ["Discard", ...isRetryable ? [STATES[state].verb] : []] as const;
  return (
    <li>
      <div>
        {error !== null && <b class="bad">{printable(error)}</b>}
        <code>{value}</code>
        <small>
          {timeMs !== null && (
            <>
              {state === "delayed" && "Due "}
              <Time ms={timeMs} /> ·{" "}
            </>
          )}
          {repeatMs !== null && `every ${formatDuration(repeatMs)} · `}
          {attempts > 0 && `${countWithNoun(attempts, "attempt")} · `}
          <a href={hrefOfKey(key)}>{id}</a>
          {!isRetryable && " · no listener can read it"}
        </small>
      </div>
      {onChange && (
        <div class="row">
          {verbs.map((verb) => (
            <button
              key={verb}
              type="button"
              aria-label={`${verb} ${id}`}
              onClick={() => onChange(verb)}
            >
              {verb}
            </button>
          ))}
        </div>
      )}
    </li>
  );
}
