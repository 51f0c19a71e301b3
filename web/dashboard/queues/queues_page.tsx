// The page of queues: their backlogs, and the messages of one of them.

import { Fragment, type JSX } from "preact";
import { printable } from "@raftkv/core/api/printable";
import type { QueueState } from "@raftkv/core/queues";
import { readOldestWaitingMessage } from "@raftkv/denokv/queues";
import { useEffect, useState } from "preact/hooks";
import { formatDuration, formatInteger } from "../format.ts";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { Icon } from "../ui/icon.tsx";
import { QueryResultView } from "../ui/loaded.tsx";
import { Time } from "../ui/time.tsx";
import { useQuery } from "../ui/use_query.ts";
import { ControlsCard } from "./controls_card.tsx";
import { MessagesCard } from "./messages_card.tsx";
import { isStuck, QUEUE_ADAPTER, useQueues } from "./use_queues.ts";

/** Shows the queues that the token may read. */
export function QueuesPage(): JSX.Element {
  return (
    <QueryResultView query={useQueues()}>
      {({ states }) => <QueueTableAndDetails queues={states} />}
    </QueryResultView>
  );
}

function QueueTableAndDetails({ queues }: { readonly queues: readonly QueueState[] }): JSX.Element {
  const { route, node: { permissions } } = useSession();
  // Remember the first choice, so that the view does not switch once its last failed message is
  // gone.
  const [usual, setUsual] = useState<string>();
  if (usual === undefined && queues.length > 0) {
    setUsual((queues.find(({ failed }) => failed > 0) ?? queues[0]!).path);
  }
  const open = queues.find(({ path }) => path === (route.queue ?? usual));
  // On a phone, the details begin below the screen.
  useEffect(() => {
    if (route.queue !== undefined) document.querySelector<HTMLElement>("#controls h2")?.focus();
  }, [route.queue]);
  return (
    <>
      <Card id="queue-list" title="Queues">
        {queues.length === 0
          ? (
            <p class="quiet">
              There are no queues{!permissions.read.includes("") && " that your token may read"}. A
              database of Deno KV gets one with its first <code>kv.enqueue()</code>.
            </p>
          )
          : (
            <table>
              <thead>
                <tr>
                  <th>Queue</th>
                  {COLUMN_TITLES.map((title) => <th key={title} class="number">{title}</th>)}
                </tr>
              </thead>
              <tbody>
                {queues.map((queue) => (
                  <QueueRow key={queue.path} queue={queue} isOpen={queue === open} />
                ))}
              </tbody>
            </table>
          )}
      </Card>
      {!open && route.queue !== undefined && (
        <p class="notice warning">There is no queue {printable(route.queue)} that you may read.</p>
      )}
      {open && (
        <Fragment key={open.path}>
          <ControlsCard queue={open} />
          {open.ready > 0 && <OldestMessageCard queue={open} />}
          <MessagesCard queue={open} state="failed" />
          <MessagesCard queue={open} state="delayed" />
        </Fragment>
      )}
    </>
  );
}

const COLUMN_TITLES = ["Ready", "Longest wait", "Running", "Delayed", "Failed"];

function QueueRow(
  { queue, isOpen }: { readonly queue: QueueState; readonly isOpen: boolean },
): JSX.Element {
  const { timeMs } = useSession().node;
  const { path, ready, readySinceMs, running, delayed, failed } = queue;
  const cells = [
    { text: formatInteger(ready) },
    {
      text: readySinceMs === null ? "–" : formatDuration(timeMs - readySinceMs),
      isMarked: isStuck(queue, timeMs),
    },
    { text: formatInteger(running) },
    { text: formatInteger(delayed) },
    { text: formatInteger(failed), isMarked: failed > 0 },
  ];
  return (
    <tr aria-current={isOpen}>
      <th scope="row">
        <a href={hrefOf({ page: "queues", queue: path })}>{path}</a>
        {(queue.isPaused || queue.schedule?.isOverdue) && (
          <>
            {" "}
            <span class="verdict warning">
              <Icon name="warning" /> {queue.isPaused ? "paused" : "overdue"}
            </span>
          </>
        )}
      </th>
      {cells.map(({ text, isMarked }, at) => (
        <td key={at} class="number" data-title={COLUMN_TITLES[at]}>
          {isMarked
            ? (
              <span class="verdict warning">
                <Icon name="warning" /> {text}
              </span>
            )
            : text}
        </td>
      ))}
    </tr>
  );
}

function OldestMessageCard({ queue }: { readonly queue: QueueState }): JSX.Element {
  const { timeMs } = useSession().node;
  const { path, readySinceMs, running } = queue;
  const load = () => readOldestWaitingMessage(QUEUE_ADAPTER, path, { dateMs: timeMs });
  return (
    <Card id="oldest" title={`Oldest ready message of ${path}`}>
      <QueryResultView query={useQuery(load, { key: [path], version: readySinceMs })}>
        {(message) =>
          message && (
            <>
              <p class="quiet">
                {message.timeMs !== null && (
                  <>
                    Ready since <Time ms={message.timeMs} />.{" "}
                  </>
                )}
                {isStuck(queue, timeMs) &&
                  (running === 0
                    ? "No listener is taking messages: start one with kv.listenQueue()."
                    : "The listeners are behind: add one, or raise their concurrency.")}
              </p>
              <pre tabIndex={0}>{message.value}</pre>
            </>
          )}
      </QueryResultView>
    </Card>
  );
}
