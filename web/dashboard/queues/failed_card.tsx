// The failed messages of a queue, with their errors.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { printable } from "@raftkv/core/api/printable";
import {
  prefixOfQueue,
  type QueueMessage,
  type QueueState,
  readFailedMessagePage,
} from "@raftkv/denokv/queues";
import { countWithNoun } from "../format.ts";
import { isUnderAnyPrefix } from "../permissions.ts";
import { hrefOf, hrefOfKey } from "../route.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { QueryResultView } from "../ui/loaded.tsx";
import { Time } from "../ui/time.tsx";
import { useAction } from "../ui/use_action.tsx";
import { useStoreQuery } from "../ui/use_query.ts";
import {
  retryOrDiscard,
  RetryOrDiscardDialog,
  type RetryOrDiscardRequest,
} from "./failed_change.tsx";
import { QUEUE_ADAPTER } from "./use_queues.ts";

const PAGE_SIZE = 20;

/**
 * Lists a queue's failed messages, newest first, with Retry and Discard if the user may write the
 * queue.
 */
export function FailedMessagesCard({ queue }: { readonly queue: QueueState }): JSX.Element {
  const { route: { after }, node: { permissions, timeMs } } = useSession();
  const { path, failed, revision } = queue;
  const [asked, ask] = useState<RetryOrDiscardRequest | null>(null);
  const [result, setResult] = useState("");
  const { run, outcome } = useAction({ title: "Retry a message" });
  const mayChange = isUnderAnyPrefix(permissions.write, prefixOfQueue(path));
  const load = () => readFailedMessagePage(QUEUE_ADAPTER, path, { limit: PAGE_SIZE, after });
  const all = { selection: { path, revision }, count: failed };
  const one = ({ id, value }: QueueMessage) => ({
    selection: { path, ids: [id] },
    count: 1,
    value,
  });
  const retry = (message: QueueMessage) =>
    run(async () => {
      setResult("");
      setResult(await retryOrDiscard({ verb: "Retry", ...one(message) }, { dateMs: timeMs }));
    });
  return (
    <Card
      id="failed"
      title={`Failed messages of ${path}`}
      controls={mayChange && failed > 0 && (
        <div class="row">
          <button type="button" onClick={() => ask({ verb: "Discard", ...all })}>
            Discard all
          </button>
          <button type="button" class="primary" onClick={() => ask({ verb: "Retry", ...all })}>
            Retry all
          </button>
        </div>
      )}
    >
      <div role="status">{result && <p class="notice">{result}</p>}</div>
      {outcome}
      <QueryResultView query={useStoreQuery(load, { key: [path, after] })}>
        {({ messages, next }) => (
          <>
            {messages.length === 0 && (
              <p class="quiet">
                None{after !== undefined && " on this page"}. A message whose last attempt has
                failed stays here for seven days.
              </p>
            )}
            <ul class="messages">
              {messages.map((message) => (
                <FailedMessageItem
                  key={message.id}
                  message={message}
                  mayChange={mayChange}
                  onRetry={() => retry(message)}
                  onDiscard={() => ask({ verb: "Discard", ...one(message) })}
                />
              ))}
            </ul>
            <NewestAndOlderLinks path={path} next={next} />
          </>
        )}
      </QueryResultView>
      {asked && (
        <RetryOrDiscardDialog
          change={asked}
          onResult={setResult}
          onClose={() => ask(null)}
        />
      )}
    </Card>
  );
}

function NewestAndOlderLinks(
  { path, next }: { readonly path: string; readonly next: string | null },
): JSX.Element {
  const { after } = useSession().route;
  return (
    <div class="row end">
      {after !== undefined && <a href={hrefOf({ page: "queues", queue: path })}>Newest</a>}
      {next !== null && <a href={hrefOf({ page: "queues", queue: path, after: next })}>Older</a>}
    </div>
  );
}

function FailedMessageItem({ message, mayChange, onRetry, onDiscard }: {
  readonly message: QueueMessage;
  readonly mayChange: boolean;
  readonly onRetry: () => void;
  readonly onDiscard: () => void;
}): JSX.Element {
  const { key, timeMs, attempts, error, value, isRetryable } = message;
  const id = printable(message.id);
  return (
    <li>
      <div>
        <b class="bad">
          {printable(error ?? "Unknown error. Its listener may have been unable to decode it.")}
        </b>
        <code>{value}</code>
        <small>
          {timeMs !== null && (
            <>
              <Time ms={timeMs} /> ·{" "}
            </>
          )}
          {countWithNoun(attempts, "attempt")} · <a href={hrefOfKey(key)}>{id}</a>
          {!isRetryable && " · no listener can read it"}
        </small>
      </div>
      {mayChange && (
        <div class="row">
          <button type="button" aria-label={`Discard ${id}`} onClick={onDiscard}>Discard</button>
          {isRetryable && (
            <button type="button" aria-label={`Retry ${id}`} onClick={onRetry}>Retry</button>
          )}
        </div>
      )}
    </li>
  );
}
