import { assertEquals } from "@std/assert";
import { timeText, withLocalTimes } from "../../../web/dashboard/format.ts";

Deno.test("the times in a node's message are shown like the others on the page", () => {
  const utc = "2026-03-01T12:00:00.250Z";
  assertEquals(
    withLocalTimes(`It begins at ${utc}.`),
    `It begins at ${timeText(Date.parse(utc))}.`,
  );
});
