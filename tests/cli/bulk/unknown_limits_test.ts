// What del --prefix says about its undo if the node does not know the leader's limits on the history.

import { assertEquals, assertMatch } from "@std/assert";
import { raftkv } from "../fake_surroundings.ts";
import { withNode } from "../in_process_node.ts";

Deno.test("del --prefix warns that an undo may fail while the node does not know the history's limits", () =>
  withNode(async ({ kv, env }) => {
    await kv.put("a/1", 1);
    const options = { hostname: "127.0.0.1", port: 0, onListen() {} };
    await using relay = Deno.serve(options, async (request) => {
      if (request.headers.has("upgrade")) return new Response(null, { status: 404 });
      const { pathname, search } = new URL(request.url);
      const { method, headers, body } = request;
      const response = await fetch(`${env.RAFTKV_ENDPOINTS}${pathname}${search}`, {
        method,
        headers,
        body,
      });
      if (pathname !== "/v1/node") return response;
      return Response.json({ ...await response.json(), history: undefined }, response);
    });
    const args = ["del", "--prefix", "a/", "--node", `http://127.0.0.1:${relay.addr.port}`];
    const { code, stderr } = await raftkv(args, { isTerminal: true });
    assertMatch(stderr, /does not say .* may fail: raftkv rollback a\//);
    assertEquals([code, stderr.includes("to undo this"), await kv.get("a/1")], [0, false, null]);
  }));
