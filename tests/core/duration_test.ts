import { assertEquals } from "@std/assert";
import { parseDuration } from "@raftkv/core/duration";

Deno.test("parseDuration accepts short, long and ISO 8601 forms", () => {
  const spellings: readonly (readonly [number, string])[] = [
    [5_400_000, "1h30m|1.5h|90m|90 min|90mins|1h 30m|1 hour, 30 minutes|1 Hour and 30 Minutes"],
    [5_400_000, "PT1H30M|5400s| 90 min |1hr30min|1h30m0s"],
    [3_960_000, "1.1h"],
    [3_600_000, "an hour|1H"],
    [500, "500ms|.5s|0.5 sec|500 milliseconds"],
    [88_200_000, "P1DT30M|1d30m"],
    [1_209_600_000, "2w|P2W|14 days"],
    [31_536_000_000, "1y|a year"],
  ];
  for (const [durationMs, texts] of spellings) {
    for (const text of texts.split("|")) assertEquals(parseDuration(text), durationMs, text);
  }
});

Deno.test("parseDuration returns null for ambiguous or invalid text", () => {
  const texts = "1h30|1:30|1M|P1M|1 month|1,5h|1m1h|1h1h|-1s|1e3s|s|as|P|PT||1 constructor|1h x";
  for (const text of [...texts.split("|"), "999999999999999y"]) {
    assertEquals(parseDuration(text, 1_000), null, text);
  }
});

Deno.test("parseDuration accepts a bare number only if a default unit is given", () => {
  assertEquals([parseDuration("5", 1_000), parseDuration("5", 1), parseDuration("5")], [
    5_000,
    5,
    null,
  ]);
});
