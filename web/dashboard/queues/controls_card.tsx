// Whether a queue or schedule is paused, the state of a schedule, and the buttons that steer them.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { printable } from "@raftkv/core/api/printable";
import { prefixOfQueue, type QueueState, type ScheduleState } from "@raftkv/core/queues";
import { setPaused, triggerSchedule } from "@raftkv/denokv/queues";
import { isUnderAnyPrefix } from "../permissions.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { LabeledValue } from "../ui/fact.tsx";
import { Time } from "../ui/time.tsx";
import { useAction } from "../ui/use_action.tsx";
import { QUEUE_ADAPTER } from "./use_queues.ts";

/** Shows the state of a queue or schedule, with its buttons if the user may write it. */
export function ControlsCard({ queue }: { readonly queue: QueueState }): JSX.Element {
  const { path, isPaused, schedule } = queue;
  const { permissions } = useSession().node;
  const [isRequested, setRequested] = useState(false);
  const { run, outcome } = useAction({ title: `Steer ${path}` });
  const pause = (isPaused: boolean) => () =>
    run(async () => void await setPaused(QUEUE_ADAPTER, path, { isPaused }));
  const trigger = () =>
    run(async () => {
      setRequested(false);
      await triggerSchedule(QUEUE_ADAPTER, path);
      setRequested(true);
    });
  return (
    <Card
      id="controls"
      title={`${schedule ? "Schedule" : "Queue"} ${path}`}
      controls={isUnderAnyPrefix(permissions.write, prefixOfQueue(path)) && (
        <div class="row">
          <button type="button" disabled={isPaused} onClick={pause(true)}>Pause</button>
          <button type="button" disabled={!isPaused} onClick={pause(false)}>Resume</button>
          {schedule && <button type="button" class="primary" onClick={trigger}>Run now</button>}
        </div>
      )}
    >
      <p class={isPaused ? "notice warning" : "quiet"}>
        {isPaused ? "Paused. Running jobs finish, and no other starts." : "Not paused."}
      </p>
      {schedule && <ScheduleFacts schedule={schedule} />}
      <div role="status">
        {isRequested && (
          <p class="notice">Asked for a run. It starts when no earlier one is left.</p>
        )}
      </div>
      {outcome}
    </Card>
  );
}

function ScheduleFacts({ schedule }: { readonly schedule: ScheduleState }): JSX.Element {
  const { expression, timeZone, nextMs, isOverdue, lastRun } = schedule;
  return (
    <dl>
      <LabeledValue name="Expression">
        <code>{printable(expression)}</code> in {printable(timeZone)}
      </LabeledValue>
      <LabeledValue name="Last run">
        {lastRun === null ? "None" : <Time ms={lastRun.endedMs} />}
        {lastRun &&
          (lastRun.error === null ? ", succeeded" : `, failed: ${printable(lastRun.error)}`)}
      </LabeledValue>
      <LabeledValue name="Next time">
        {nextMs === null ? "Unknown" : <Time ms={nextMs} />}
        {isOverdue && ", overdue: a run has not ended, or no program runs the schedule"}
      </LabeledValue>
    </dl>
  );
}
