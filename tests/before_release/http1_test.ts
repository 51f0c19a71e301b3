// More random requests than the gate compares with Node's parser.

import { compareWithNode } from "../server/listener/http1_differences.ts";

Deno.test("the HTTP/1 parser agrees with Node's on 200,000 random requests, apart from listed differences", async () => {
  for (let seed = 1; seed <= 100; seed++) await compareWithNode(2_000, seed);
});
