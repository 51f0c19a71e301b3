// The stored state of a schedule, and how programs and operators see it.

/** The record that the copies of a schedule share. */
export interface ScheduleRecord {
  /** The expression and, after a space, the time zone of the copy that has started last. */
  readonly schedule: string;
  /** No time up to this one is enqueued any more. */
  readonly throughMs: number;
  /** The next due time. A stored record may lack it or have a stale one, so it counts only after `throughMs`. */
  readonly nextMs?: number;
}

/** The last attempt of a schedule's run that has ended. Times are in milliseconds since 1970. */
export interface LastRun {
  /** The time for which the run was due. */
  readonly dueMs: number;
  /** The time at which the attempt ended. */
  readonly endedMs: number;
  /** Why the attempt failed; null if it succeeded. */
  readonly error: string | null;
}

/** The state of a schedule. */
export interface ScheduleState {
  /** The cron expression. */
  readonly expression: string;
  /** The time zone of the expression. */
  readonly timeZone: string;
  /** The first due time that is not enqueued yet, in milliseconds since 1970; null if it is unknown. */
  readonly nextMs: number | null;
  /** Whether that time passed 30 seconds ago or more, and the schedule is not paused. */
  readonly isOverdue: boolean;
  /** The last attempt that has ended; null if there is none. */
  readonly lastRun: LastRun | null;
}

/** How long a due time may wait to be enqueued until its schedule is overdue. */
export const OVERDUE_AFTER_MS = 30_000;

/** Returns a stored value if it is the record of a schedule, and otherwise null. */
export function scheduleRecordOf(value: unknown): ScheduleRecord | null {
  const { schedule, throughMs, nextMs } = Object(value);
  if (!isTime(throughMs)) return null;
  return {
    schedule: `${schedule}`,
    throughMs,
    ...isTime(nextMs) && nextMs > throughMs && { nextMs },
  };
}

/** Returns the state of a schedule from the values of its keys; null if it has no record. */
export function scheduleStateOf(
  stored: { readonly schedule: unknown; readonly lastRun: unknown },
  { dateMs, isPaused }: { readonly dateMs: number; readonly isPaused: boolean },
): ScheduleState | null {
  const record = scheduleRecordOf(stored.schedule);
  if (record === null) return null;
  const { schedule, nextMs = null } = record;
  const { dueMs, endedMs, error } = Object(stored.lastRun);
  const zoneAt = schedule.lastIndexOf(" ");
  return {
    expression: schedule.slice(0, zoneAt),
    timeZone: schedule.slice(zoneAt + 1),
    nextMs,
    isOverdue: !isPaused && nextMs !== null && dateMs - nextMs >= OVERDUE_AFTER_MS,
    lastRun: isTime(dueMs) && isTime(endedMs)
      ? { dueMs, endedMs, error: typeof error === "string" ? error : null }
      : null,
  };
}

function isTime(value: unknown): value is number {
  return typeof value === "number" && !Number.isNaN(new Date(value).getTime());
}
