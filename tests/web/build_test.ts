// The pages as the working tree builds them. The committed ones may be older.

import { assertEquals, assertLess, assertMatch } from "@std/assert";
import { gzipSync } from "node:zlib";
import { PAGES } from "../../tools/page/build.ts";
import { slow } from "../support/needs.ts";

const EXPECTED = {
  dashboard: { kilobytes: 72, packages: ["diff", "preact"] },
  playground: { kilobytes: 100, packages: ["@noble/hashes", "preact"] },
};
const LOADED_ON_DEMAND = ["seed.js", "rules.json", "licenses.txt"];

for (const [page, { kilobytes, packages }] of Object.entries(EXPECTED)) {
  slow.test(`the ${page} loads less than ${kilobytes} KB, and has licence notices`, async () => {
    const files = await PAGES.get(page)!();
    const sizes = Object.entries(files).filter(([name]) => !LOADED_ON_DEMAND.includes(name))
      .map(([, text]) => gzipSync(text, { level: 9 }).length);
    assertLess(sizes.reduce((sum, size) => sum + size), kilobytes * 1_000);
    const notices = files["licenses.txt"] ?? "";
    assertEquals([...notices.match(/^\S+(?=@\d)/gm) ?? []], packages);
    assertMatch(notices, /Copyright .* Jason Miller/);
  });
}
