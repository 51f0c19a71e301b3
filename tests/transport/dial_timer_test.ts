import { assertEquals } from "@std/assert";
import { DNS_LOOKUP_MS_MAX, setDialTimer } from "../../transport/dial_timer.ts";
import { VirtualNet } from "./virtual.ts";

/** Returns the time at which a dial with a limit of 2 s is given up, after a lookup of this length. */
async function timeoutAfter(lookupMs: number): Promise<number> {
  const { timers } = new VirtualNet();
  let passedMs = 0;
  let isOver = false;
  setDialTimer(timers, {
    limitMs: 2_000,
    lookupMsMax: DNS_LOOKUP_MS_MAX,
    isLookingUp: () => passedMs < lookupMs,
    onTimeout: () => isOver = true,
  });
  for (; !isOver; passedMs += 100) await timers.advance(100);
  return passedMs;
}

Deno.test("up to ten seconds of DNS lookup do not count toward the dial timeout", async () => {
  const timeoutsMs = await Promise.all([0, 300, 5_300, Infinity].map(timeoutAfter));
  assertEquals(timeoutsMs, [2_000, 2_500, 7_500, 12_000]);
});
