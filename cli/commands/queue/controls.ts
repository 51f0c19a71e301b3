// `raftkv queue pause`, `resume` and `retire`, and `run` for a schedule.

import { isSchedulePath, prefixOfQueue } from "@raftkv/core/queues";
import { setPaused, triggerSchedule } from "@raftkv/denokv/queues";
import type { Invocation } from "../../command.ts";
import { openCommandClient } from "../../connect/connection.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { UsageError } from "../../failures.ts";
import { countWithNoun } from "../../parse/units.ts";
import { confirm } from "../../terminal/confirm.ts";
import { printableJson } from "../../terminal/printable.ts";
import { openQueue } from "./store.ts";

/** Pauses or resumes a queue or schedule. */
export async function pause(
  invocation: Invocation,
  path: string,
  { isPaused }: { readonly isPaused: boolean },
): Promise<ExitCode> {
  const { output } = invocation;
  await using client = openCommandClient(invocation);
  const { store, state } = await openQueue(client, path);
  await setPaused(store, path, { isPaused });
  await output.result({
    json: { path, isPaused },
    text: `${isPaused ? "paused" : "resumed"} ${path}`,
  });
  if (isPaused && state.running > 0) {
    await output.note(`${countWithNoun(state.running, "running job")} may still finish`);
  }
  return EXIT.ok;
}

/** Asks for a run of a schedule, and says what it must wait for. */
export async function runScheduleNow(invocation: Invocation, path: string): Promise<ExitCode> {
  const { output } = invocation;
  await using client = openCommandClient(invocation);
  const { store, state: { isPaused, ready, delayed, running, schedule } } = await openQueue(
    client,
    path,
  );
  await triggerSchedule(store, path);
  await output.result({ json: { path, isRequested: true }, text: `asked for a run of ${path}` });
  if (isPaused) await output.note(`it waits for raftkv queue resume ${path}`);
  else if (ready + delayed + running > 0) await output.note("it waits for an earlier run");
  else if (schedule?.isOverdue !== false) await output.note("it waits for a program that runs it");
  return EXIT.ok;
}

/** Deletes a schedule with its runs, once the user has agreed. */
export async function retire(invocation: Invocation<"yes">, path: string): Promise<ExitCode> {
  if (!isSchedulePath(path)) {
    throw new UsageError(`Cannot retire ${printableJson(path)}: Expected DATABASE/cron:NAME`);
  }
  await using client = openCommandClient(invocation, { isLong: true, isBulk: true });
  const { state: { ready, delayed, running, failed } } = await openQueue(client, path);
  const runs = countWithNoun(ready + delayed + running + failed, "unfinished or failed run");
  await confirm(invocation, {
    explanation: `This deletes the schedule ${path}, with ${runs}.`,
    refusal: "Nothing was deleted",
  });
  await client.deletePrefix(prefixOfQueue(path));
  await invocation.output.result({ json: { path, isRetired: true }, text: `retired ${path}` });
  return EXIT.ok;
}
