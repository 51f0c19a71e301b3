// Runs the examples of the client's methods, which declare the objects that they use.

import { assert, assertEquals } from "@std/assert";
import * as client from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { RaftKV } from "@raftkv/embed";
import * as z from "zod";
import { blocksOf, isFragment } from "../../support/harness/code_blocks.ts";
import { outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { readTree } from "../../../tools/tidy/tree.ts";
import { heavy } from "../../support/heavy.ts";

const EXAMPLES = blocksOf(readTree(new URL("../../../client/", import.meta.url)))
  .filter(isFragment);
const AsyncFunction = (async () => {}).constructor;

/** Runs an example on a new store until it ends or prints: a watch would never end. */
async function run(example: string): Promise<void> {
  await using kv = await RaftKV.open({ directory: ":memory:" });
  const { url } = kv.node;
  const fetch: client.Fetch = (url, init) => kv.node.fetch(new Request(url, init));
  await using db = await openKv({ endpoints: [url], fetch, discover: false });
  await kv.put("db/host", "postgres");
  await kv.auth.putRole("app", {});
  await kv.auth.createToken("ci", { roles: [] });
  await fetch(`${url}/v1/leases`, { method: "POST", body: '{"ttl":600,"lease":42}' });
  const scope = {
    ...client,
    z,
    kv,
    db,
    txn: kv.txn(),
    ports: kv.collection("ports/", z.int()),
    lease: example.includes("lease: Lease") && await kv.adoptLease("42"),
    lock: example.includes("lock: Claim") && await kv.lock("example"),
  };
  const code = example.replaceAll(/^(?:import|declare) .*/gm, "").replace("console.log", "return");
  await AsyncFunction(...Object.keys(scope), `{${code}\n}`)(...Object.values(scope));
}

Deno.test("the doc comment example of each client method runs", heavy, async () => {
  for (const { place, text } of EXAMPLES) {
    const namesOtherMember = /"n[23]"/.test(text);
    assertEquals(await outcomeOf(run(text)), namesOtherMember ? "member_not_found" : "ok", place);
  }
});

Deno.test("every method of the client has an example", async () => {
  await using kv = client.connect({ endpoints: ["http://localhost"] });
  const owners = { kv, "kv.auth": kv.auth, ports: kv.collection("", z.int()) };
  for (const [name, owner] of Object.entries(owners)) {
    const methods = [owner, Object.getPrototypeOf(owner)].flatMap(Object.getOwnPropertyNames)
      .filter((key) => !(key in {}) && typeof Reflect.get(owner, key) === "function");
    assert(methods.length > 0);
    const isShown = (key: string) => EXAMPLES.some(({ text }) => text.includes(`${name}.${key}(`));
    assertEquals(methods.filter((key) => !isShown(key)), []);
  }
});
