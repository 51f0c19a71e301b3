// The environment variables of `raftkv serve`.

import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { run } from "@raftkv/cli";
import { until } from "../../../support/harness/until.ts";
import { FakeSurroundings, raftkv } from "../../fake_surroundings.ts";

const TOKEN = "the-root-token-of-the-test";
const ALONE = { RAFTKV_DATA: ":memory:", RAFTKV_LISTEN: "127.0.0.1:0" };

Deno.test("serve takes its root token from RAFTKV_ROOT_TOKEN", async () => {
  const env = { ...ALONE, RAFTKV_ROOT_TOKEN: TOKEN };
  const node = new FakeSurroundings(["serve"], { env });
  const code = run(node);
  try {
    await until("the start", () => node.stdout.text.includes("leads in"));
    const url = `${/started on (\S+)/.exec(node.stdout.text)![1]}/v1/kv/a`;
    for (
      const [headers, status] of [[{}, 401], [{ authorization: `Bearer ${TOKEN}` }, 404]] as const
    ) {
      const response = await fetch(url, { headers });
      await response.body?.cancel();
      assertEquals(response.status, status);
    }
  } finally {
    node.stop("terminate");
    await code;
  }
});

Deno.test("serve refuses an empty root token, and one beside a file", async () => {
  for (
    const given of [{ RAFTKV_ROOT_TOKEN: "" }, {
      RAFTKV_ROOT_TOKEN: TOKEN,
      RAFTKV_ROOT_TOKEN_FILE: "f",
    }]
  ) {
    const { code, stderr } = await raftkv(["serve"], { env: { ...ALONE, ...given } });
    assertEquals(code, 2);
    assertMatch(stderr, /RAFTKV_ROOT_TOKEN(: Expected 16| also sets a root token)/);
    assertNotMatch(stderr, new RegExp(TOKEN));
  }
});

Deno.test("serve --stay waits to be stopped after a mistaken variable", async () => {
  const node = new FakeSurroundings(["serve", "--stay"], { env: { ...ALONE, RAFTKV_JOINS: "a" } });
  const code = run(node);
  await until("the wait", () => node.stdout.text !== "");
  node.stop("terminate");
  assertEquals(await code, 2);
  assertMatch(node.stdout.text, /^not running/);
});
