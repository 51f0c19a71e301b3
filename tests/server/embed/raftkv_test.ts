import { assertEquals, assertRejects } from "@std/assert";
import { connect, KvError } from "@raftkv/client";
import { type EmbeddedKv, RaftKV } from "@raftkv/embed";
import { ConfigError, DirectoryInUseError } from "@raftkv/server";
import { Ports } from "../../support/harness/ports.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test("RaftKV.open keeps written data when the same directory is reopened", async () => {
  const directory = await Deno.makeTempDir();
  {
    await using kv = await RaftKV.open({ directory });
    await kv.put("kept", "on disk");
    await assertRejects(() => RaftKV.open({ directory }), DirectoryInUseError);
  }
  {
    await using kv = await RaftKV.open({ directory });
    assertEquals((await kv.get("kept"))?.value, "on disk");
  }
  await Deno.remove(directory, { recursive: true });
});

Deno.test("an embedded node with the listen option also serves remote clients", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", listen: "127.0.0.1:0" });
  await using other = connect({ endpoints: [kv.node.url] });
  await other.put("from", "elsewhere");
  assertEquals((await kv.get("from"))?.value, "elsewhere");
});

Deno.test("a client with endpoints of two just-opened stores fails with different_clusters, also after a restart", async () => {
  using files = new TemporaryDirectory();
  for (let start = 0; start < 2; start++) {
    await using stack = new AsyncDisposableStack();
    const open = async (name: string) => {
      const options = {
        directory: `${files.path}/${name}`,
        electionTimeoutMsMin: 60_000,
        electionTimeoutMsMax: 120_000,
      };
      const { node } = stack.use(await RaftKV.open(options));
      const health = await node.fetch(new Request(`${node.url}/health`));
      assertEquals(health.headers.has("raftkv-store"), true);
      return node;
    };
    const [a, b] = [await open("a"), await open("b")];
    await using kv = connect({
      endpoints: ["http://a", "http://b"],
      discover: false,
      fetch: (url, init) => (url.startsWith("http://a") ? a : b).fetch(new Request(url, init)),
    });
    const { code } = await assertRejects(() => kv.put("a", 1, { timeoutMs: 60_000 }), KvError);
    assertEquals(code, "different_clusters");
  }
});

Deno.test(
  "three embedded nodes in one process form a cluster that survives closing the leader",
  heavy,
  async () => {
    const directory = await Deno.makeTempDir();
    using ports = new Ports();
    const addresses = ports.numbers.slice(0, 3).map((port) => `127.0.0.1:${port}`);
    const members = Object.fromEntries(
      addresses.map((each, at) => [`n${at + 1}`, `http://${each}`]),
    );
    const open = (at: number) =>
      RaftKV.open({
        id: `n${at + 1}`,
        directory: `${directory}/n${at + 1}`,
        listen: addresses[at]!,
        members,
        timeoutMs: 60_000,
        settings: { "heartbeat-ms": 20 },
      });
    const nodes = await Promise.all([0, 1, 2].map(open));
    await nodes[0]!.put("count", 1);
    const { id } = await nodes[0]!.leader();
    const isLeader = (kv: EmbeddedKv) => kv.node.nodeId === id;
    await nodes.find(isLeader)?.close();
    const rest = nodes.filter((kv) => !isLeader(kv));
    await rest[0]!.put("count", 2);
    assertEquals((await rest[1]!.get("count"))?.value, 2);
    await Promise.all(rest.map((kv) => kv.close()));
    await Deno.remove(directory, { recursive: true });
  },
);

Deno.test("RaftKV.open rejects invalid options with a ConfigError that names the option", async () => {
  await assertRejects(
    () => RaftKV.open({ directory: ":memory:", id: "not an id" }),
    ConfigError,
    "id: Expected",
  );
  await assertRejects(
    () => RaftKV.open({ directory: ":memory:", listen: "0.0.0.0:0" }),
    ConfigError,
    "secret",
  );
});

Deno.test("RaftKV.openKv calls in one process share a directory's store until the last handle is closed", async () => {
  using temporary = new TemporaryDirectory();
  const options = { directory: temporary.path, timeoutMs: 60_000 };
  const [first, second] = await Promise.all([RaftKV.openKv(options), RaftKV.openKv(options)]);
  await assertRejects(() => RaftKV.open(options), DirectoryInUseError, "This process has it open");
  await assertRejects(() => RaftKV.openKv({ ...options, id: "n2" }), Error, "with other options");
  await first.set(["a"], 1);
  await first.close();
  assertEquals((await second.get(["a"])).value, 1);
  await second.close();
  await using again = await RaftKV.openKv(options);
  assertEquals((await again.get(["a"])).value, 1);
});
