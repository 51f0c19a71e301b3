// Handles that share a client of Deno KV each have a queue of their own. All times are virtual.

import { assertGreater, assertLess } from "@std/assert";
import { heavy } from "../../support/heavy.ts";
import { FakeLink } from "./fake_link.ts";

Deno.test(
  "a burst of reads succeeds although it queues behind other callers for longer than its timeout",
  heavy,
  async () => {
    await using link = new FakeLink();
    link.delayMs = 900;
    const read = (count: number, caller: object) =>
      Array.from({ length: count }, () => link.read(10, { caller }));
    const others = Array.from({ length: 13 }, () => read(64, {})).flat();
    const [timesMs] = await link.network.time.run(
      Promise.all([Promise.all(read(100, {})), Promise.all(others)]),
    );
    assertGreater(Math.max(...timesMs), 10_000, "the last waited for longer than its timeout");
  },
);

Deno.test("in an outage, all reads of a burst fail within a single timeout period", async () => {
  await using link = new FakeLink();
  const { time } = link.network;
  link.delayMs = 60_000;
  const caller = {};
  const burst = Array.from({ length: 200 }, () => link.read(10, { caller }));
  await time.run(
    Promise.any(burst).then(() => Promise.reject(new Error("A read succeeded")), () => {}),
  );
  assertLess(time.nowMs(), 10_100);
});
