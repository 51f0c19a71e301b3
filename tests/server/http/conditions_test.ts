import { assert, assertEquals } from "@std/assert";
import { ROUTES } from "../../../server/operations/routes.ts";
import { type AppUnderTest, appUnderTest, assertFailure } from "../app_under_test.ts";
import { heavy } from "../../support/heavy.ts";

function write(app: AppUnderTest, path: string, init: RequestInit): Promise<Response> {
  return app.request(path, { method: "PUT", body: '{"value":1}', ...init });
}

for (const base of ["/kv", "/v1/kv"]) {
  Deno.test(`${base}: a write with If-Match or If-None-Match takes effect only if the condition holds`, async () => {
    const app = appUnderTest();
    const path = `${base}/a`;
    const put = async (headers: HeadersInit) => (await write(app, path, { headers })).status;
    assertEquals(await put({ "if-match": "*" }), 412);
    assertEquals(await put({ "if-match": '"1"' }), 412);
    assertEquals(await put({ "if-none-match": "*" }), 200);
    assertEquals(await put({ "if-none-match": "*" }), 412);
    const { modRevision } = await (await app.request(path)).json();
    assertEquals(await put({ "if-match": `"${modRevision - 1}"` }), 412);
    assertEquals(await put({ "if-none-match": `"${modRevision}"` }), 412);
    assertEquals(await put({ "if-match": "*", "if-none-match": `"${modRevision}"` }), 412);
    assertEquals(await put({ "if-match": `"${modRevision}"` }), 200);
    assertEquals(await put({ "if-match": `"${modRevision}"` }), 412);
    const { version, modRevision: last } = await (await app.request(path)).json();
    assertEquals(version, 2);
    const remove = (tag: string) =>
      app.request(path, { method: "DELETE", headers: { "if-match": tag } });
    const refused = await remove(`"${modRevision}"`);
    const { error } = await assertFailure(refused, 412, "precondition_failed");
    assertEquals([error.outcome, error.retryable], ["not_applied", false]);
    assertEquals((await remove(`"${last}"`)).status, 200);
  });
}

Deno.test(
  "writes accept lists of ETags, compared strongly for If-Match and weakly for If-None-Match",
  heavy,
  async () => {
    // The key is there, its last revision 2; 9 is that of no key.
    const cases: readonly [headers: Record<string, string>, status: 200 | 412][] = [
      [{ "if-match": '"9", "2"' }, 200],
      [{ "if-match": '"2",,"9" , ' }, 200],
      [{ "if-match": '"8", "9"' }, 412],
      [{ "if-match": 'W/"2"' }, 412],
      [{ "if-match": 'W/"2", "2"' }, 200],
      [{ "if-match": '"abc"' }, 412],
      [{ "if-match": '"a,b", "2"' }, 200],
      [{ "if-match": '"02"' }, 412],
      [{ "if-match": '"0"' }, 412],
      [{ "if-match": '"9007199254740993"' }, 412],
      [{ "if-none-match": '"8", "9"' }, 200],
      [{ "if-none-match": '"9", "2"' }, 412],
      [{ "if-none-match": 'W/"2"' }, 412],
      [{ "if-none-match": '"abc"' }, 200],
      [{ "if-match": '"2", "9"', "if-none-match": '"2"' }, 412],
      [{ "if-match": '"2", "9"', "if-none-match": '"9"' }, 200],
      [{ "if-match": '"2", "9"', "if-none-match": "*" }, 412],
    ];
    for (const [headers, status] of cases) {
      for (const method of ["PUT", "DELETE"]) {
        const app = appUnderTest();
        await write(app, "/v1/kv/a", {});
        const body = method === "PUT" ? { body: '{"value":2}' } : {};
        const answer = await app.request("/v1/kv/a", { method, headers, ...body });
        const said = `${method} ${JSON.stringify(headers)}`;
        assertEquals(answer.status, status, said);
        const found = await app.request("/v1/kv/a");
        const isAsItWas = found.status === 200 && (await found.json()).value === 1;
        assertEquals(isAsItWas, status === 412, said);
      }
    }
  },
);

Deno.test("for a missing key, If-Match with a list of ETags fails and If-None-Match succeeds", async () => {
  const app = appUnderTest();
  const put = async (headers: HeadersInit) => (await write(app, "/v1/kv/a", { headers })).status;
  assertEquals(await put({ "if-match": '"2", "3"' }), 412);
  assertEquals(await put({ "if-none-match": '"2", "3"' }), 200);
});

Deno.test("a malformed If-Match or If-None-Match header gets 400", async () => {
  const app = appUnderTest();
  const many = Array.from({ length: 65 }, (_, index) => `"${index + 1}"`).join(",");
  for (const tag of ["", ",", "2", '"1" "2"', 'w/"2"', '*, "2"', '"', '"2', many]) {
    for (const name of ["if-match", "if-none-match"]) {
      const answer = await write(app, "/v1/kv/a", { headers: { [name]: tag } });
      await assertFailure(answer, 400, "invalid_argument");
    }
  }
  assertEquals(app.service.proposals, []);
});

Deno.test("write routes that do not support If-Match or If-None-Match reject them with 400 and write nothing", async () => {
  const app = appUnderTest();
  const ways: string[] = [];
  for (const { path, method, schema } of ROUTES) {
    if (method === "get" || schema.groups.header.ifMatch !== undefined) continue;
    const { proposals, orders } = app.service;
    for (const header of ["If-Match", "If-None-Match"]) {
      const headers = { [header]: '"1"', "content-type": "application/json" };
      const target = `${path.replace("{lease}", "1")}?prefix=a`;
      const answer = await app.request(target, { method: method.toUpperCase(), headers });
      const { error } = await assertFailure(answer, 400, "invalid_argument");
      assert(error.message.startsWith(`${header} has no effect here. `), error.message);
      ways.push(
        `${method} ${path}: ${error.message.slice(`${header} has no effect here. `.length)}`,
      );
    }
    assertEquals([proposals.length, orders.length], [0, 0]);
  }
  const inTxn = "Send the operation to POST /v1/txn, with the condition in compare.";
  assert(ways.includes(`delete /v1/kv: ${inTxn}`) && ways.includes(`delete /kv: ${inTxn}`));
  assert(ways.includes(`post /v1/increment: ${inTxn}`));
  assert(ways.includes("post /v1/txn: Put the condition into the field compare."));
});

Deno.test("GET compares If-Match strongly and evaluates it before If-None-Match", async () => {
  const app = appUnderTest();
  await write(app, "/v1/kv/a", {});
  const get = (tags: string, more = {}) =>
    app.request("/v1/kv/a", { headers: { "if-match": tags, ...more } });
  for (const tags of ["*", '"2"', '"1" , "2"']) assertEquals((await get(tags)).status, 200);
  for (const tags of ['"1"', 'W/"2"']) {
    await assertFailure(await get(tags, { "if-none-match": "*" }), 412, "precondition_failed");
  }
});
