import { assertEquals, assertMatch } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { run } from "../../../cli/run.ts";
import { FakeSurroundings } from "../fake_surroundings.ts";

Deno.test("an interrupted export exits 1 and reports how many keys it wrote", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", listen: "127.0.0.1:0" });
  await kv.put("a", 1);
  const surroundings = new FakeSurroundings(["export", "--node", kv.node.url]);
  surroundings.stdout.write = () => Promise.resolve(surroundings.stop("interrupt"));
  assertEquals(await run(surroundings), 1);
  assertMatch(surroundings.stderr.text, /after at most 1 key: The export is incomplete/);
});
