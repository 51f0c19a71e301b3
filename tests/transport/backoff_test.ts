import { assertEquals } from "@std/assert";
import { Backoff } from "../../transport/backoff.ts";

const LIMITS = { delayMsBase: 50, delayMsMax: 2_000 };

Deno.test("the limit of the delay doubles with each failure up to its maximum", () => {
  const backoff = new Backoff(LIMITS, () => 1);
  const delays = Array.from({ length: 8 }, () => backoff.nextDelayMs());
  assertEquals(delays, [50, 100, 200, 400, 800, 1_600, 2_000, 2_000]);
});

Deno.test("the delay is random between zero and the limit", () => {
  const draws = [0, 0.25, 0.5];
  const backoff = new Backoff(LIMITS, () => draws.shift() ?? 0);
  assertEquals([backoff.nextDelayMs(), backoff.nextDelayMs(), backoff.nextDelayMs()], [0, 25, 100]);
});

Deno.test("the backoff delay stays at its maximum after 2,000 failures, and reset returns it to the base", () => {
  const backoff = new Backoff(LIMITS, () => 1);
  for (let i = 0; i < 2_000; i++) backoff.nextDelayMs();
  assertEquals(backoff.nextDelayMs(), 2_000);
  backoff.reset();
  assertEquals(backoff.nextDelayMs(), 50);
});
