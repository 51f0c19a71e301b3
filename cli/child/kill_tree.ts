// Kills a program on Windows, with its descendants. For a `.cmd` file, killing only the process
// would end `cmd.exe` and leave its commands running.

import { sendSignal } from "./spawn.ts";

/**
 * Kills a running program and its descendants. If `killById` fails, it still kills the program
 * itself.
 */
export function killTree(child: Deno.ChildProcess, killById = taskkill): void {
  try {
    // This throws for a program that has ended. Otherwise Deno's handle reserves the id for the rest
    // of this turn of the event loop, so `killById` must be synchronous.
    child.kill(0);
    killById(child.pid);
  } catch {
    // It has ended, or `taskkill` cannot run.
  }
  sendSignal(child, "SIGKILL");
}

function taskkill(pid: number): void {
  // Never prompt for the permission: the program would keep running in the meantime.
  if (Deno.permissions.querySync({ name: "run", command: "taskkill" }).state !== "granted") return;
  new Deno.Command("taskkill", { args: ["/pid", `${pid}`, "/t", "/f"] }).outputSync();
}
