// Follows "Grow from one node to three" of the embedding guide, with the options that it prints.

import { assertEquals } from "@std/assert";
import { type OpenOptions, RaftKV } from "@raftkv/embed";
import { Ports } from "../../support/harness/ports.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";

const GUIDE = Deno.readTextFileSync(new URL("../../../docs/guides/embedding.md", import.meta.url));

/** Returns the options of each `RaftKV.open` of the section, with these ports for its hosts. */
async function printedOptions(ports: readonly number[]): Promise<OpenOptions[]> {
  const [section = ""] = GUIDE.split("## Grow from one node to three")[1]?.split("\n## ") ?? [];
  const literals = section.split("RaftKV.open(").slice(1).map((rest) => rest.split(");")[0]);
  const source = `export default [${literals}];`
    .replaceAll(/10\.0\.0\.([123]):8001/g, (_, host) => `127.0.0.1:${ports[host - 1]}`)
    .replaceAll('Deno.env.get("RAFTKV_SECRET")', '"a secret of the members"');
  return (await import(`data:text/javascript,${encodeURIComponent(source)}`)).default;
}

Deno.test(
  "an embedded store without a port grows to three nodes as the guide describes, and keeps its data",
  heavy,
  async () => {
    using root = new TemporaryDirectory();
    using ports = new Ports();
    await using nodes = new AsyncDisposableStack();
    const open = async (host: number, options: OpenOptions) =>
      nodes.use(
        await RaftKV.open({ ...options, directory: `${root.path}/${host}`, timeoutMs: 60_000 }),
      );
    const [withPort = {}, joining = {}] = await printedOptions(ports.numbers);
    const joiningAt = (host: number) => ({
      ...joining,
      listen: `127.0.0.1:${ports.numbers[host]}`,
    });

    const alone = await open(0, {});
    const { modRevision } = await alone.put("name", "kept", { ttl: 600 });
    const lease = (await alone.get("name"))?.lease;
    await alone.close();

    const first = await open(0, withPort);
    const others = await Promise.all([open(1, joining), open(2, joiningAt(2))]);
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
