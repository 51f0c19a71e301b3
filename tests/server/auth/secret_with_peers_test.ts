// Tokens and peers together need a cluster secret.

import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { existsSync } from "@std/fs/exists";
import { KvError } from "@raftkv/client";
import { findingsOf } from "../../../core/api/findings.ts";
import { ConfigError, JoinRefusedError } from "@raftkv/server";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { heavy } from "../../support/heavy.ts";

const TOKEN = "the-root-token-of-the-test";

function rootTokenFlag(site: InProcessCluster) {
  return { "root-token-file": site.files.write("root.token", TOKEN) };
}

Deno.test("an empty node with a root token and peers needs a secret, and creates no directory", async () => {
  await using site = new InProcessCluster({ security: "none" });
  for (const peers of [{ cluster: site.list() }, { join: site.url("n2") }]) {
    const start = () => site.startAt("n1", { ...peers, ...rootTokenFlag(site) });
    await assertRejects(start, ConfigError, "needs a cluster secret");
  }
  assertEquals(existsSync(site.path("n1")), false);
});

Deno.test("a single node with tokens needs no secret until it is to gain a member", async () => {
  await using site = new InProcessCluster({ security: "none" });
  const root = site.connect(await site.start(rootTokenFlag(site)), { token: TOKEN });
  const add = () => root.changeMembers({ add: [{ url: site.url("n2") }] });
  await assertRejects(add, KvError, "needs a secret to add a member");
  assertEquals((await root.members()).members.length, 1);
});

Deno.test(
  "auth enable refuses a cluster without a secret, and creates no token",
  heavy,
  async () => {
    await using site = new InProcessCluster({ security: "none" });
    const [node] = await site.startMembers();
    const env = { RAFTKV_ENDPOINTS: node!.url };
    const { code, stdout, stderr } = await raftkv(["auth", "enable"], { env });
    assertEquals([code === 0, stdout], [false, ""]);
    assertMatch(stderr, /needs a cluster secret.*Stop all nodes/s);
    assertEquals(await site.connect(node!).auth.tokens(), []);
  },
);

Deno.test(
  "an existing cluster with tokens starts without a secret, and has a critical finding until it gets one",
  heavy,
  async () => {
    await using site = new InProcessCluster({ security: "none" });
    const ids = ["n1", "n2", "n3"];
    const findingsWith = async (flags: Record<string, string>) => {
      const [node] = await site.startMembers(ids, flags);
      const client = site.connect(node!, { token: TOKEN });
      await client.put("a", 1);
      const findings = findingsOf(await client.status()).filter(({ kind }) =>
        kind === "credentials"
      );
      await site.stop(...ids);
      return findings;
    };
    assertEquals(await findingsWith({}), []);
    const [finding, ...others] = await findingsWith(rootTokenFlag(site));
    assertEquals([finding?.level, others], ["critical", []]);
    assertMatch(finding!.remedy, /^Stop all nodes, and start them with the same secret/);
    const secret = { "secret-file": site.files.write("secret", "a secret of the members") };
    assertEquals(await findingsWith({ ...rootTokenFlag(site), ...secret }), []);
  },
);

Deno.test("an open cluster with a secret does not add a node that has none", async () => {
  await using site = new InProcessCluster({ security: "none" });
  const secret = { "secret-file": site.files.write("secret", "a secret of the members") };
  const first = await site.start(secret);
  await assertRejects(
    () => site.startAt("n2", { join: first.url }),
    JoinRefusedError,
    "--secret-file",
  );
  assertEquals((await site.connect(first).members()).members.length, 1);
});
