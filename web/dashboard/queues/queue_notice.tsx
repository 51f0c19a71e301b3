// The line about failing or stuck queues on the page of the cluster.

import type { JSX } from "preact";
import { countWithNoun, formatDuration } from "../format.ts";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";
import { Icon } from "../ui/icon.tsx";
import { isStuck, useQueues } from "./use_queues.ts";

/** Shows a warning if any queue is paused or overdue, has failed messages, or has one that waits too long. */
export function QueueNotice(): JSX.Element | null {
  const { timeMs } = useSession().node;
  const needingAttention = (useQueues().value?.states ?? [])
    .filter((queue) =>
      queue.failed > 0 || isStuck(queue, timeMs) || queue.isPaused || queue.schedule?.isOverdue
    );
  const first = needingAttention.find(({ failed }) => failed > 0) ?? needingAttention[0];
  if (first === undefined) return null;
  const agoOf = (times: (number | null)[]) =>
    formatDuration(timeMs - Math.min(...times.map((each) => each ?? timeMs)));
  const failed = needingAttention.reduce((sum, { failed }) => sum + failed, 0);
  const failedAgo = agoOf(needingAttention.map(({ failedSinceMs }) => failedSinceMs));
  const stuck = needingAttention.filter((queue) => isStuck(queue, timeMs));
  const facts = [
    failed > 0 && `${countWithNoun(failed, "message")} failed, the first ${failedAgo} ago.`,
    stuck.length > 0 &&
    `A message has waited for ${agoOf(stuck.map(({ readySinceMs }) => readySinceMs))}.`,
    needingAttention.some(({ schedule }) => schedule?.isOverdue) && "A schedule is overdue.",
    needingAttention.some(({ isPaused }) => isPaused) && "Delivery is paused.",
  ].filter((fact) => fact !== false);
  return (
    <p id="queue-notice" class="notice warning inline">
      <Icon name="warning" />
      <span>
        <b>
          {needingAttention.length === 1
            ? `Queue ${first.path}`
            : `${needingAttention.length} queues`}:
        </b>
        {` ${facts.join(" ")} `}
        <a href={hrefOf({ page: "queues", queue: first.path })}>Show the messages</a>
      </span>
    </p>
  );
}
