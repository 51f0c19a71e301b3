// The pages as the working tree builds them. The committed ones may be older.

import { assertEquals, assertLess, assertMatch } from "@std/assert";
import { gzipSync } from "node:zlib";
import { PAGES } from "../../tools/page/build.ts";
import { slow } from "../support/needs.ts";

const EXPECTED = {
  dashboard: {
    kilobytes: 86,
    packages: [
      "@codemirror",
      "@lezer",
      "@marijn/find-cluster-break",
      "crelt",
      "diff",
      "jsonc-parser",
      "preact",
      "style-mod",
      "w3c-keyname",
      "yaml",
    ],
  },
  playground: { kilobytes: 104, packages: ["@noble/hashes", "preact"] },
};
const LOADED_ON_DEMAND = ["editor.js", "seed.js", "rules.json", "licenses.txt"];

for (const [page, { kilobytes, packages }] of Object.entries(EXPECTED)) {
  Deno.test(
    `[system] the ${page} initially loads less than ${kilobytes} KB gzipped, and includes licence notices`,
    slow,
    async () => {
      const files = await PAGES.get(page)!();
      const sizes = Object.entries(files).filter(([name]) => !LOADED_ON_DEMAND.includes(name))
        .map(([, text]) => gzipSync(text, { level: 9 }).length);
      assertLess(sizes.reduce((sum, size) => sum + size), kilobytes * 1_000);
      const notices = files["licenses.txt"] ?? "";
      // CodeMirror consists of many packages.
      const names = notices.match(/^\S+(?=@\d)/gm)?.map((name) =>
        name.replace(/^(@codemirror|@lezer)\/.*/, "$1")
      );
      assertEquals([...new Set(names)], packages);
      assertMatch(notices, /Copyright .* Jason Miller/);
    },
  );
}
