// The commands that run for long, through a change of token and an outage.

import { assertEquals, assertMatch } from "@std/assert";
import { run } from "@raftkv/cli";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { until } from "../support/harness/until.ts";
import { slow } from "../support/needs.ts";
import { FakeSurroundings } from "./fake_surroundings.ts";

Deno.test("watch rereads its token file when its token is revoked", async () => {
  await using site = new InProcessCluster();
  const { node, root, token } = await site.withTenant();
  const env = { RAFTKV_ENDPOINTS: node.url, RAFTKV_TOKEN_FILE: site.files.write("t", token) };
  const shell = new FakeSurroundings(["watch", "own/", "--initial", "--timeout=60s"], { env });
  const running = run(shell);
  await until("the state", () => shell.stdout.text.includes("all keys"));
  const next = await root.auth.createToken("next", { roles: ["own"] });
  Deno.writeTextFileSync(env.RAFTKV_TOKEN_FILE, next.token);
  await root.auth.revokeToken("tenant");
  await root.put("own/a", 1);
  await until("the change", () => shell.stdout.text.includes("own/a") || shell.stderr.text !== "");
  shell.stop("interrupt");
  assertEquals([await running, shell.stderr.text], [0, ""]);
});

Deno.test(
  "[system] watch, lock, elect and lease keep-alive print why they are retrying during an outage",
  slow,
  async () => {
    await using site = new InProcessCluster();
    const node = await site.start();
    const { id } = await site.connect(node).lease({ ttl: 12 });
    const env = { RAFTKV_ENDPOINTS: node.url };
    const shells = ["watch --initial", "lock a", "elect a me", `lease keep-alive ${id}`].map((
      line,
    ) => new FakeSurroundings([...line.split(" "), "--timeout=60s"], { env }));
    const running = shells.map((shell) => run(shell));
    await until("the start", () => shells.every(({ stdout }) => stdout.text !== ""));
    await node.close();
    await until(
      "the notes",
      () => shells.every(({ stderr }) => stderr.text.includes("still trying")),
    );
    for (const shell of shells) shell.stop("interrupt");
    await Promise.all(running);
    for (const { stderr } of shells) {
      assertMatch(stderr.text, /note: still trying: Cannot use http/);
    }
  },
);
