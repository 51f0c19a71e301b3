// The due times of cron expressions.

import { assertEquals, assertThrows } from "@std/assert";
import * as fc from "fast-check";
import { DueTimes } from "../../../client/denokv/cron/due_times.ts";

/** Returns the next due times in UTC, without their year. */
function timesOf(
  expression: string,
  { from, timeZone = "Europe/Berlin" }: { from: string; timeZone?: string },
): string[] {
  const times = new DueTimes(expression, timeZone);
  let timeMs = Date.parse(from);
  return [1, 2, 3].map(() => new Date(timeMs = times.nextAfter(timeMs)).toISOString().slice(5, 16));
}

Deno.test("a time that daylight saving time skips is due at the change", () => {
  assertEquals(timesOf("30 2 * * *", { from: "2027-03-27T00:00Z" }), [
    "03-27T01:30",
    "03-28T01:00",
    "03-29T00:30",
  ]);
  assertEquals(timesOf("30 * * * *", { from: "2027-03-28T00:00Z" }), [
    "03-28T00:30",
    "03-28T01:30",
    "03-28T02:30",
  ]);
});

Deno.test("a time that daylight saving time repeats is due once, unless the schedule is hourly", () => {
  assertEquals(timesOf("30 2 * * *", { from: "2027-10-30T00:00Z" }), [
    "10-30T00:30",
    "10-31T00:30",
    "11-01T01:30",
  ]);
  assertEquals(timesOf("30 2 * * *", { from: "2027-10-31T00:30Z" })[0], "11-01T01:30");
  assertEquals(timesOf("30 * * * *", { from: "2027-10-31T00:00Z" }), [
    "10-31T00:30",
    "10-31T01:30",
    "10-31T02:30",
  ]);
});

Deno.test("each of several times of day is due once at both changes of daylight saving time", () => {
  assertEquals(timesOf("30 2,14 * * *", { from: "2027-03-28T00:00Z" }), [
    "03-28T01:00",
    "03-28T12:30",
    "03-29T00:30",
  ]);
  assertEquals(timesOf("0,30 2-3 * * *", { from: "2027-10-30T23:59Z" }), [
    "10-31T00:00",
    "10-31T00:30",
    "10-31T02:00",
  ]);
});

Deno.test("weekdays have names, and a sixth field gives the seconds", () => {
  const from = { from: "2027-01-06T00:00Z", timeZone: "UTC" };
  assertEquals(timesOf("0 3 * * mon,FRI-SAT", from), ["01-08T03:00", "01-09T03:00", "01-11T03:00"]);
  assertEquals(timesOf("0 0 * * MON#2", from), ["01-11T00:00", "02-08T00:00", "03-08T00:00"]);
  assertEquals(timesOf("@daily", from)[0], "01-07T00:00");
  assertEquals(new DueTimes("*/10 * * * * *", "UTC").nextAfter(1), 10_000);
});

Deno.test("a skipped time runs at the change, also if that reaches midnight", () => {
  const from = { from: "2027-03-26T12:00Z", timeZone: "America/Nuuk" };
  assertEquals(timesOf("30 23 * * *", from), ["03-27T01:30", "03-28T01:00", "03-29T00:30"]);
  assertEquals(timesOf("0,30 23 * * SAT", from), ["03-28T01:00", "04-04T00:00", "04-04T00:30"]);
  assertEquals(timesOf("*/30 23 * * SAT", from)[0], "04-04T00:00");
  assertEquals(timesOf("0 0 ? * MON", from)[0], "03-29T01:00");
});

Deno.test("an invalid expression or time zone throws with its cause", () => {
  const refusals: readonly [expression: unknown, reason: string, timeZone?: string][] = [
    ...["1", "0", "1-5", "MON,3", "MON-5", "5L", "1#2"].map((
      day,
    ): [string, string] => [`0 0 * * ${day}`, "such as MON"]),
    ["0 0 0 * * 1", "such as MON"],
    ["", "five fields"],
    ["* * * *", "five fields"],
    ["* * * * * * 2030", "five fields"],
    ["2030-01-01T00:00:00", "five fields"],
    [{ hour: 3 }, "five fields"],
    ["0 3:30 * * *", '"30 3 * * *"'],
    ["0 08:00 1 * *", '"30 3 * * *"'],
    ["? * * * *", 'Write "*"'],
    ["0 0 1 ? *", 'Write "*"'],
    ["0 22-2 * * *", '"22-23,0-2"'],
    ["0 0 * * FRI-MON", '"FRI-SAT,SUN-MON"'],
    ["0 0 1 NOV-FEB *", "wraps around as two"],
    ["0 0 L-1 * *", "Write the possible days"],
    ["0 0 * * L", "Write SAT"],
    ["5/15 * * * *", "min-max/step"],
    ["61 * * * *", "61"],
    ["0 0 30 2 *", "never due"],
    ["@reboot", "@reboot"],
    ["* * * * *", "Mars/Base", "Mars/Base"],
  ];
  for (const [expression, reason, timeZone = "UTC"] of refusals) {
    assertThrows(() => new DueTimes(expression as string, timeZone), TypeError, reason);
  }
});

Deno.test("latestIn finds the same time as a walk through all due times", async () => {
  const expression = fc.constantFrom(
    "*/20 * * * *",
    "30 2 * * *",
    "0,30 2-3 * * *",
    "0 0 1 1 *",
    "5,6 */7 * * SUN",
  );
  const [startMs, spanMs] = [Date.parse("2027-10-30T20:00Z"), fc.nat(36_000_000)];
  await fc.assert(
    fc.property(expression, spanMs, spanMs, (text, offsetMs, lengthMs) => {
      const times = new DueTimes(text, "Europe/Berlin");
      const [afterMs, throughMs] = [startMs + offsetMs, startMs + offsetMs + lengthMs];
      let walked: number | null = null;
      for (let ms = times.nextAfter(afterMs); ms <= throughMs; ms = times.nextAfter(ms)) {
        walked = ms;
      }
      assertEquals(times.latestIn(afterMs, throughMs), walked);
    }),
    { numRuns: 30 },
  );
  assertEquals(new DueTimes("* * * * * *", "UTC").latestIn(0, 1.8e12 + 999), 1.8e12);
});
