// Every metric and setting in the reference of the last release is in today's. The reference is generated from
// the metrics of running nodes and from the table of settings.

import { assertEquals, assertGreater } from "@std/assert";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { runOrThrow } from "../../tools/run.ts";
import { needs } from "../support/needs.ts";
import { historyOf, LAST_RELEASE } from "./release.ts";

const PAGE = "docs/reference.md";

/** The start of a list item: the name of a metric, or the flag and the variable of a setting. */
const ITEMS = {
  metric: /^- `(?:raftkv|process)_\w+`/gm,
  setting: /^- (?:`--[^`]+`, )?`RAFTKV_\w+`/gm,
};

for (const [kind, item] of Object.entries(ITEMS)) {
  Deno.test(
    `[system] every ${kind} in the reference of the last release is still in the reference`,
    needs(historyOf(LAST_RELEASE)),
    async () => {
      const page = await runOrThrow("git", ["-C", CHECKOUT, "show", `${LAST_RELEASE}:${PAGE}`]);
      const promised = new Set(page.match(item));
      assertGreater(promised.size, 20);
      const listed = new Set(Deno.readTextFileSync(`${CHECKOUT}${PAGE}`).match(item));
      assertEquals([...promised.difference(listed)], []);
    },
  );
}
