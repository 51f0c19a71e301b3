// The host of a node in production. It and the other `system_` files of this folder implement
// host.ts with the runtime.

import { systemRandomBytes } from "@raftkv/storage";
import { nextTick } from "node:process";
import { setImmediate, setTimeout } from "node:timers";
import { Scheduler } from "../scheduler.ts";
import type { Host } from "./host.ts";
import { SystemBucket } from "./system_bucket.ts";
import { systemClock } from "./system_clock.ts";
import { systemDisk } from "./system_disk.ts";
import { systemNetwork } from "./system_network.ts";
import { systemResources } from "./system_resources.ts";

/**
 * The real host: this process and its machine. All nodes of a process share its scheduler, since
 * they share the thread.
 */
export const systemHost: Host = {
  clock: systemClock,
  scheduler: new Scheduler({
    nowMs: systemClock.nowMs,
    afterMicrotasks: (callback) => queueMicrotask(() => nextTick(callback)),
    afterTurn: (callback) => void setImmediate(callback),
    afterPoll: (callback, sleepMs) => void setTimeout(callback, sleepMs),
  }),
  randomBytes: systemRandomBytes,
  disk: systemDisk,
  network: systemNetwork,
  openBucket: (address) => new SystemBucket(address),
  resources: systemResources,
};
