// `raftkv member replace --wait`, given only the member that it replaces.

import { assertEquals } from "@std/assert";
import { raftkv } from "../../fake_surroundings.ts";

/** The requests after which the old member is replaced, even if the command has not found the new one. */
const REQUESTS_MAX = 100;

Deno.test("member replace --wait continues through another member once its only endpoint has been replaced", async () => {
  let [requests, isReplaced] = [0, false];
  const respond = (nodeId: string): Response => {
    // The command looks for members in the background, at no fixed place among its requests.
    isReplaced ||= nodeId === "new" || ++requests > REQUESTS_MAX;
    if (nodeId === "old" && isReplaced) return new Response(null, { status: 502 });
    const members = isReplaced ? [{ id: "new", url: urlOf(fresh), role: "voter" }] : [
      { id: "old", url: urlOf(old), role: "voter" },
      { id: "new", url: urlOf(fresh), role: "candidate", replaces: "old" },
    ];
    const list = { index: 12, joint: false, committed: true, members };
    const nodes = members.map(({ id, url }) => ({ id, url, reachable: true }));
    const status = { clusterId: "c1", nodeId, leaderId: "old", term: 7, nodes };
    const headers = { "RaftKV-Cluster": "c1", "RaftKV-Node": nodeId };
    return Response.json({ ...list, ...status }, { headers });
  };
  const options = { port: 0, hostname: "127.0.0.1", onListen: () => {} };
  await using old = Deno.serve(options, () => respond("old"));
  await using fresh = Deno.serve(options, () => respond("new"));
  const args = ["member", "replace", "old", urlOf(fresh), "--wait", "--node", urlOf(old)];
  const { stdout, stderr } = await raftkv(args);
  assertEquals(stdout, "new votes; 1 voter in all\n", stderr);
});

function urlOf({ addr }: Deno.HttpServer<Deno.NetAddr>): string {
  return `http://127.0.0.1:${addr.port}`;
}
