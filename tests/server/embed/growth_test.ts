// Grows an embedded store as "As a member of a cluster" of the embedding guide says.

import { assertEquals } from "@std/assert";
import { type OpenOptions, RaftKV } from "@raftkv/embed";
import { Ports } from "../../support/harness/ports.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test(
  "an embedded store without a port grows to three nodes as the guide describes, and keeps its data",
  heavy,
  async () => {
    using root = new TemporaryDirectory();
    using ports = new Ports();
    await using nodes = new AsyncDisposableStack();
    const open = async (host: number, options: Partial<OpenOptions>) =>
      nodes.use(
        await RaftKV.open({ ...options, directory: `${root.path}/${host}`, timeoutMs: 60_000 }),
      );
    const addresses = ports.numbers.slice(0, 3).map((port) => `127.0.0.1:${port}`);
    const withPort = { listen: addresses[0]!, secret: "a secret of the members" };
    const joining = { ...withPort, join: addresses.map((address) => `http://${address}`) };
    const joiningAt = (host: number) => ({
      ...joining,
      listen: `127.0.0.1:${ports.numbers[host]}`,
    });

    const alone = await open(0, {});
    const { modRevision } = await alone.put("name", "kept", { ttl: 600 });
    const lease = (await alone.get("name"))?.lease;
    await alone.close();

    const first = await open(0, withPort);
    const others = await Promise.all([open(1, joiningAt(1)), open(2, joiningAt(2))]);
    await until("three voters", async () => {
      const { members } = await first.members();
      return members.filter(({ role }) => role === "voter").length === 3;
    });
    await first.close();
    for (const kv of others) {
      const found = await kv.get("name");
      assertEquals([found?.value, found?.modRevision, found?.lease], ["kept", modRevision, lease]);
      await kv.put("later", kv.node.nodeId);
    }

    const again = await open(0, joiningAt(0));
    assertEquals([again.node.nodeId, await again.count()], ["n1", 2]);
  },
);
