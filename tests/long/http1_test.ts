// More random requests than the gate compares with Node's parser.

import { compareWithNode } from "../server/listener/http1_differences.ts";

Deno.test("requests are the same to Node's parser, but for the differences listed", async () => {
  for (let seed = 1; seed <= 100; seed++) await compareWithNode(2_000, seed);
});
