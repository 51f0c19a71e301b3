import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { raftkv } from "./fake_surroundings.ts";

Deno.test("health warns for as long as the memory quota is full", async () => {
  await using kv = await RaftKV.open({
    listen: "127.0.0.1:0",
    settings: { "quota-bytes": 2 ** 20 },
  });
  const health = () => raftkv(["health", "--node", kv.node.url]);
  await kv.put("large", "v".repeat(1_030_000));
  await assertRejects(() => kv.put("more", 1), Error, "quota");
  const { code, stdout } = await health();
  assertEquals([code, stdout.split("  ")[1]], [0, "ok (memory quota full)"]);
  await kv.delete("large");
  assertStringIncludes((await health()).stdout, "  ok  ");
});
