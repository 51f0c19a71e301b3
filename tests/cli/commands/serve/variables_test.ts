// The environment variables of `raftkv serve`.

import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { run } from "@raftkv/cli";
import { NODE_SETTINGS } from "@raftkv/server";
import { findMisspelledVariables } from "../../../../cli/commands/serve/unknown_variables.ts";
import { until } from "../../../support/harness/until.ts";
import { FakeSurroundings, raftkv } from "../../fake_surroundings.ts";

const TOKEN = "the-root-token-of-the-test";
const ALONE = { RAFTKV_DATA: ":memory:", RAFTKV_LISTEN: "127.0.0.1:0" };

Deno.test("serve takes its root token from RAFTKV_ROOT_TOKEN, and warns of a misspelled variable", async () => {
  const env = { ...ALONE, RAFTKV_ROOT_TOKEN: TOKEN, RAFTKV_TLS_CRT: "its value" };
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
  assertMatch(node.stdout.text, /WARN .*RAFTKV_TLS_CRT; did you mean RAFTKV_TLS_CERT\?/);
  assertNotMatch(node.stdout.text, /its value/);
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

Deno.test("a variable counts as misspelled only if it resembles a setting and has no other purpose", () => {
  const misspelled = {
    RAFTKV_ROOT_TOKENFILE: "RAFTKV_ROOT_TOKEN_FILE",
    RAFTKV_DATA_DIR: "RAFTKV_DATA",
    RAFTKV_HEARTBEAT: "RAFTKV_HEARTBEAT_MS",
    RAFTKV_listen: "RAFTKV_LISTEN",
  };
  const others = [
    ...["PATH", "RAFTKV_DATA", "RAFTKV_PAUSE", "RAFTKV_MEMORY_SHARE", "RAFTKV_VERSION"],
    ...["RAFTKV_TOKEN", "RAFTKV_TOKEN_FILE", "RAFTKV_DATABASE", "RAFTKV_CLIENT_KEY"],
    ...["RAFTKV_PORT", "RAFTKV_CLUSTER_SERVICE_HOST", "RAFTKV_CLUSTER_PORT_8001_TCP_ADDR"],
  ];
  assertEquals(
    findMisspelledVariables([...Object.keys(misspelled), ...others], NODE_SETTINGS),
    Object.entries(misspelled).map(([variable, resembles]) => ({ variable, resembles })),
  );
});
