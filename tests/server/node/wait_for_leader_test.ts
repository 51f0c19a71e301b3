import { assertEquals } from "@std/assert";
import { waitUntilNoLongerFollowed } from "../../../server/node/wait_for_leader.ts";
import { systemHost } from "../../../server/host/system_host.ts";

const ROUND_MS = 1;
const PAUSE_MS = 25;
const TIMEOUT_MS = 1_000;

/** Waits for members of which the last learns of the new leader at `knownAtMs`; returns how often it asked. */
async function wait(knownAtMs: number): Promise<{ requests: number; endMs: number }> {
  let nowMs = 0;
  let requests = 0;
  await waitUntilNoLongerFollowed({
    isStillFollowed: (timeoutMs) => {
      requests++;
      assertEquals(timeoutMs, TIMEOUT_MS - nowMs);
      nowMs += ROUND_MS;
      return Promise.resolve(nowMs < knownAtMs);
    },
    clock: {
      ...systemHost.clock,
      nowMs: () => nowMs,
      setTimer: (delayMs, ring) => {
        nowMs += delayMs;
        queueMicrotask(ring);
        return { cancel() {}, keepAlive() {} };
      },
    },
  }, { untilMs: TIMEOUT_MS, pauseMs: PAUSE_MS });
  return { requests, endMs: nowMs };
}

// [T-4]
Deno.test("waitUntilNoLongerFollowed polls the members at once, and again after a pause if one still follows the old leader", async () => {
  assertEquals(await wait(0), { requests: 1, endMs: ROUND_MS });
  assertEquals(await wait(PAUSE_MS), { requests: 2, endMs: PAUSE_MS + 2 * ROUND_MS });
});

// [T-4]
Deno.test("waitUntilNoLongerFollowed polls until its deadline if a member never learns of the new leader", async () => {
  const { requests, endMs } = await wait(Infinity);
  assertEquals(endMs, TIMEOUT_MS);
  assertEquals(requests, Math.ceil(TIMEOUT_MS / (PAUSE_MS + ROUND_MS)));
});
