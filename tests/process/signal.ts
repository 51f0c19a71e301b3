// Signals to processes that are not children of the test, sent by a child process.

import { runOrThrow } from "../../tools/run.ts";

/** Sends a signal to a process, or to the group of that number if it is negative. */
export async function signalTo(pid: number, signal: Deno.Signal): Promise<void> {
  await runOrThrow(Deno.execPath(), ["eval", "--no-config", `Deno.kill(${pid}, "${signal}")`]);
}
