import { assertEquals } from "@std/assert";
import { LinkedNodes } from "../../support/linked_nodes.ts";

// [P-10] [P-12]
Deno.test("a write that never reached the old leader succeeds under the next one", async () => {
  await using nodes = await LinkedNodes.start();
  const put = (id: string) =>
    nodes.fetch(id, "/v1/kv/a?timeout=60s", { method: "PUT", body: '{"value":1}' });
  const { role } = await (await nodes.fetch("n2", "/health")).json();
  const [leader, successor] = role === "leader" ? ["n2", "n3"] : ["n3", "n2"];
  nodes.hold((from, to) => from === "n1" && to === leader);
  const held = put("n1");
  // The same content, which n1 must not take for its own write.
  assertEquals((await put(leader)).status, 200);
  const body = JSON.stringify({ member: successor });
  assertEquals(
    (await nodes.fetch(leader, "/cluster/leader", { method: "POST", body })).status,
    200,
  );
  assertEquals((await held).status, 200);
  nodes.release();
  assertEquals((await (await nodes.fetch(leader, "/v1/kv/a")).json()).version, 2);
});
