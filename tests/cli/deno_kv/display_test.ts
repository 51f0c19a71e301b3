// Commands show and take the keys and values of Deno KV as programs write them.

import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { run } from "@raftkv/cli";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { until } from "../../support/harness/until.ts";
import { FakeSurroundings } from "../fake_surroundings.ts";
import { withNode } from "../in_process_node.ts";

const ZOE = { name: "Zoë", created: new Date(0), roles: new Set(["admin"]) };
const LINE = 'deno/default/["users", 1] = ' +
  '{ name: "Zoë", created: 1970-01-01T00:00:00.000Z, roles: Set { "admin" } }\n';

Deno.test("get, list and diff accept and print Deno KV key notation, while --raw and --json show the stored form", () =>
  withNode(async ({ env, kv, command }) => {
    using database = await openRemote(env.RAFTKV_ENDPOINTS!);
    await database.set(["users2"], "other");
    await database.set(["users", 1], ZOE);
    const key = "deno/default/'users'/21bff0(1)";
    for (const line of ['get ["users",1]', "get deno/default/['users',1]", `get ${key}`]) {
      assertEquals((await command(line)).stdout, LINE);
    }
    assertEquals((await command('list ["users"]')).stdout, LINE);
    assertEquals((await command("list []")).stdout, `${LINE}deno/default/["users2"] = "other"\n`);
    const stored = (await kv.get(key))!;
    assertEquals((await command(`diff 1 ${stored.revision} ["users"]`)).stdout, `+ ${LINE}`);
    const json = JSON.parse((await command('get ["users",1] --json')).stdout);
    assertEquals([json.key, json.value, json.encoding], [key, stored.value, "base64"]);
    assertEquals((await command('get ["users2"] --raw')).stdout, "other");
    assertMatch((await command('get ["users",2]')).stderr, /No such key: .*\["users", 2\]/);
    assertMatch((await command("get deno/default/[users]")).stderr, /Expected a value/);
  }));

Deno.test("watch prints the changes of a Deno KV key with its previous values", () =>
  withNode(async ({ env }) => {
    using database = await openRemote(env.RAFTKV_ENDPOINTS!);
    for (const key of [["a", 1], ["a"]]) await database.set(key, 1n);
    await database.delete(["a"]);
    const args = ["watch", "--key", '["a"]', "--from", "1", "--prev"];
    const surroundings = new FakeSurroundings(args, { env });
    const running = run(surroundings);
    await until("the deletion", () => surroundings.stdout.text.includes("delete"));
    surroundings.stop("interrupt");
    await running;
    assertEquals(
      surroundings.stdout.text.replace(/^\d+ /gm, ""),
      'put deno/default/["a"] = 1n\ndelete deno/default/["a"] (was 1n)\n',
    );
  }));

Deno.test("put and del accept a Deno KV key with its database, and put warns of a key that Deno KV cannot see", () =>
  withNode(async ({ env, command }) => {
    using database = await openRemote(`${env.RAFTKV_ENDPOINTS}/deno/app`);
    const { stderr } = await command('put deno/app/["a",1n] {at:1970-01-01} --value-deno');
    assertEquals([stderr, (await database.get(["a", 1n])).value], ["", { at: new Date(0) }]);
    assertMatch((await command('del deno/app/["a",1n]')).stdout, /^deleted deno\/app\/\["a", 1n\]/);
    assertEquals((await database.get(["a", 1n])).value, null);
    assertStringIncludes((await command("put deno/app/'a'/31 x")).stderr, "cannot see this key");
    assertStringIncludes((await command("put a {b} --value-deno")).stderr, "column 3");
  }));

Deno.test("get and list treat an existing plain key literally even if it looks like Deno KV notation", () =>
  withNode(async ({ kv, command }) => {
    await command('put ["a"] plain');
    await kv.put("deno/default/'a'", "of Deno");
    await kv.put("deno/app/[odd", 1);
    assertEquals((await command('get ["a"]')).stdout, '["a"] = plain\n');
    assertEquals((await command("list deno/app/[")).stdout, "deno/app/[odd = 1\n");
  }));
