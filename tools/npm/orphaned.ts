// Detection of the end of the parent process, in Node and Deno.

import process from "node:process";
import { clearInterval, setInterval } from "node:timers";

const LOOK_EVERY_MS = 250;

/** Calls `react` once, after the parent has ended. It does not keep the process alive. */
export function onOrphaned(react: () => void): void {
  const parent = process.ppid;
  const timer = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(timer);
    react();
  }, LOOK_EVERY_MS).unref();
}
