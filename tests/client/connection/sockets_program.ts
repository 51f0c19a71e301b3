// A program for Deno and Node. It writes and watches, prints the outcome, and ends without `close()`.

import { connect, type ConnectOptions } from "@raftkv/client";
import { systemTimers } from "../../../client/time/timers.ts";

/** A clock that stands still. No dial is then slow, and no socket is idle for long enough to be closed. */
const STOPPED = { ...systemTimers, nowMs: () => 0 };

/** Uses the real clock only if the options have a time limit. */
async function useStore(options: ConnectOptions): Promise<void> {
  const patience = options.timeoutMs === undefined && { timers: STOPPED, timeoutMs: 180_000 };
  const kv = connect({ discover: false, ...patience, ...options });
  const { revision } = await kv.put("a", "x".repeat(100_000));
  const events = kv.watch({ key: "a", revision });
  await events.next();
  await events.return();
  await kv.delete("a");
}

Object.assign(globalThis, {
  async run(options: ConnectOptions) {
    console.log(await useStore(options).then(() => "done", (error) => `${error}`));
    // An idle socket closes after a minute, and would let the process end then at the latest.
    const { process } = globalThis;
    (setTimeout(() => process.exit(9), 50_000) as unknown as { unref(): void }).unref();
  },
});
