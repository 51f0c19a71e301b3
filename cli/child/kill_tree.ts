// Kills a program on Windows, with its descendants. The process of a `.cmd` file is only `cmd.exe`.

import { send } from "./spawn.ts";

/** Kills the tree of a program that still runs, and at least the program if `killById` fails. */
export function killTree(child: Deno.ChildProcess, killById = taskkill): void {
  try {
    // This throws for a program that has ended. Otherwise Deno's handle reserves the id for the rest
    // of this turn of the event loop, so `killById` must be synchronous.
    child.kill(0);
    killById(child.pid);
  } catch {
    // It has ended, or `taskkill` cannot run.
  }
  send(child, "SIGKILL");
}

function taskkill(pid: number): void {
  // The program would work on during a prompt for the permission.
  if (Deno.permissions.querySync({ name: "run", command: "taskkill" }).state !== "granted") return;
  new Deno.Command("taskkill", { args: ["/pid", `${pid}`, "/t", "/f"] }).outputSync();
}
