import { assertEquals } from "@std/assert";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { startSteady, STEADY } from "../steady_cluster.ts";
import { heavy } from "../../support/heavy.ts";

// [P-10] [P-12]
Deno.test(
  "a write that never reached the old leader succeeds under the next one",
  heavy,
  async () => {
    await using site = new InProcessCluster(STEADY);
    const links = site.interceptLinks();
    await startSteady(site);
    const put = (id: string) =>
      site.fetch(id, "/v1/kv/a?timeout=60s", { method: "PUT", body: '{"value":1}' });
    const { role } = await (await site.fetch("n2", "/health")).json();
    const [leader, successor] = role === "leader" ? ["n2", "n3"] : ["n3", "n2"];
    links.hold((from, to) => from === "n1" && to === leader);
    const held = put("n1");
    // The same content, which n1 must not take for its own write.
    assertEquals((await put(leader)).status, 200);
    const body = JSON.stringify({ member: successor });
    assertEquals(
      (await site.fetch(leader, "/cluster/leader", { method: "POST", body })).status,
      200,
    );
    assertEquals((await held).status, 200);
    links.release();
    assertEquals((await (await site.fetch(leader, "/v1/kv/a")).json()).version, 2);
  },
);
