// The warnings of `raftkv health` about queues and schedules.

import { describeAge } from "../api/backups.ts";
import type { Finding } from "../api/finding.ts";
import type { QueueState } from "./states.ts";

/** Returns a warning for each overdue schedule, each pause, and each queue with failed messages. */
export function queueFindingsOf(queues: readonly QueueState[], dateMs: number): Finding[] {
  const findings: Finding[] = [];
  const warn = (problem: string, remedy: string) =>
    findings.push({ kind: "queue", level: "warning", problem, remedy });
  for (const { path, schedule, isPaused, running, delayed, failed } of queues) {
    const subject = `The ${schedule === null ? "queue" : "schedule"} ${path}`;
    if (schedule?.isOverdue) {
      const [cause, remedy] = running > 0
        ? ["an earlier run has not ended", "Restart the copy that runs it, and set timeoutMs."]
        : delayed > 0
        ? ["an earlier run awaits a retry", `raftkv queue show ${path} prints its error.`]
        : ["no program runs it", `Start one, or else: raftkv queue retire ${path}`];
      warn(`${subject} is overdue by ${describeAge(dateMs - schedule.nextMs!)}: ${cause}.`, remedy);
    }
    if (isPaused) warn(`${subject} is paused.`, `To let it continue: raftkv queue resume ${path}`);
    if (failed > 0) {
      warn(
        `${subject} has ${failed} failed message${failed === 1 ? "" : "s"}.`,
        `Read the errors with raftkv queue show ${path}, and retry or discard the messages.`,
      );
    }
  }
  return findings;
}
