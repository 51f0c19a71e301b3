// The command line on a store whose revisions have 16 digits, as they do after a restore.

import { assertEquals } from "@std/assert";
import { connect } from "@raftkv/client";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { raftkv } from "../fake_surroundings.ts";
import { withNode, withToken } from "../in_process_node.ts";

const RESTORED_REVISION = 1_799_415_107_775_000;

Deno.test("commands take a revision of 16 digits, but none that a number would round", () =>
  withNode(async ({ env, kv, command }) => {
    await using client = connect({ endpoints: [env.RAFTKV_ENDPOINTS!] });
    await client.raiseRevision(RESTORED_REVISION);
    const { revision } = await kv.put("shop/a", "old");
    const lines = [
      `put shop/a new --if-revision ${revision}`,
      `get shop/a --at ${revision}`,
      `diff ${revision} now shop/`,
      `rollback shop/ --to ${revision} --yes`,
    ];
    for (const line of lines) {
      const { code, stderr } = await command(line);
      assertEquals(code, 0, stderr);
    }
    assertEquals((await kv.get("shop/a"))?.value, "old");
    assertEquals((await command(`get shop/a --at ${2 ** 53}`)).code, 2);
  }));

Deno.test("a command under a lock does not take a fencing token of 16 digits for its access token", () =>
  withToken({ read: [""], write: [""] }, async ({ env }) => {
    const fencing = `${RESTORED_REVISION}`;
    const { code, stderr } = await raftkv(["put", "a", "1"], {
      env: {
        ...env,
        RAFTKV_ACCESS_TOKEN: env.RAFTKV_TOKEN!,
        RAFTKV_TOKEN: fencing,
        RAFTKV_FENCING_TOKEN: fencing,
      },
    });
    assertEquals(code, 0, stderr);
  }));

Deno.test("a root token may have 16 digits too", async () => {
  const RAFTKV_TOKEN = `${RESTORED_REVISION}`;
  await using site = new InProcessCluster();
  const file = site.files.write("token", RAFTKV_TOKEN);
  const { url } = await site.start({ data: ":memory:", "root-token-file": file });
  const env = { RAFTKV_ENDPOINTS: url, RAFTKV_TOKEN };
  const { code, stderr } = await raftkv(["token", "list"], { env });
  assertEquals(code, 0, stderr);
});
