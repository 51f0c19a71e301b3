// Ends a program together with the programs that it has started.

import type { Program } from "./program.ts";

/** Kills the process group of a program that was started with `isGroupLeader`, with SIGKILL. */
export async function killGroup(leader: Program): Promise<void> {
  try {
    if (!leader.hasEnded) Deno.kill(-leader.pid, "SIGKILL");
  } catch (error) {
    // The last process of the group has just ended.
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
  await leader.ended;
}
