// The benchmark of busy apps reaches its members in both places.

import { assert, assertEquals } from "@std/assert";
import { HANDLER_MS, measure, PLACES } from "../../bench/busy_apps/measure.ts";
import { BEFORE_RELEASE, needs } from "../support/needs.ts";

Deno.test(
  "[system] the busy-apps benchmark measures latency and memory with nodes on the app's thread and in a Worker",
  needs(BEFORE_RELEASE),
  async () => {
    for (const place of PLACES) {
      const { p90Ms, residentMiB } = await measure(place, 0.01);
      assertEquals(p90Ms.map((ms) => ms > 0), HANDLER_MS.map(() => true));
      assert(residentMiB > 0);
    }
  },
);
