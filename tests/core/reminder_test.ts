import { assertEquals } from "@std/assert";
import { LogThrottle } from "@raftkv/core/reminder";

Deno.test("Reminder logs a persistent problem at growing intervals up to an hour, and at once when it recurs", () => {
  const reminder = new LogThrottle();
  const day = Array.from({ length: 86_400 }, (_, second) => second);
  const logged = day.filter((second) => reminder.isDue(1_000 * second));
  assertEquals(logged.slice(0, 4), [0, 10, 30, 70]);
  assertEquals(logged.at(-1)! - logged.at(-2)!, 3_600);
  const later = [86_700, 86_709, 86_710].map((second) => reminder.isDue(1_000 * second));
  assertEquals(later, [true, false, true]);
});
