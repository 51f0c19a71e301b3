// An Idempotency-Key on every route that writes.

import { assertEquals, assertGreater } from "@std/assert";
import { type Route, ROUTES } from "../../../server/operations/routes.ts";
import { fixtureOf } from "../../support/harness/operations/fixtures.ts";
import { sampleRequest } from "../../support/harness/operations/sample_request.ts";
import { type AppUnderTest, appUnderTest, assertFailure } from "../app_under_test.ts";

interface Write {
  readonly method: string;
  readonly path: string;
  readonly body: string | null;
}

function writeOf(route: Route, changes: object): Write {
  const { method, path, query, body } = sampleRequest(route, "a", changes);
  return { method, path: `${path}?${new URLSearchParams(query)}`, body };
}

async function appWithData(): Promise<AppUnderTest> {
  const app = appUnderTest();
  for (const key of ["a", "b", "n"]) await app.put(`/v1/kv/${key}`, '{"value":1}');
  await app.request("/v1/leases", { method: "POST", body: '{"ttl":60,"lease":70}' });
  return app;
}

function send(
  { request }: AppUnderTest,
  { method, path, body }: Write,
  key: string,
): Promise<Response> {
  return request(path, { method, body, headers: { "idempotency-key": key } });
}

for (const route of ROUTES.filter(({ schema }) => schema.locations.has("idempotencyKey"))) {
  const { method, path, name } = route;
  Deno.test(`${method.toUpperCase()} ${path} with a repeated Idempotency-Key is applied once and its response is replayed`, async () => {
    const [own = {}, ...others] = fixtureOf(name).variants ?? [];
    assertGreater(others.length, 0, `The fixture of ${name} needs variants`);
    const write = writeOf(route, own);
    const app = await appWithData();
    const first = await send(app, write, "8e03978e-40d5-43dd");
    assertEquals([first.status, first.headers.get("idempotent-replayed")], [200, null]);
    await app.put("/v1/kv/between", '{"value":1}');
    const { revision } = app.service.status();
    const again = await send(app, write, "8e03978e-40d5-43dd");
    assertEquals([again.status, again.headers.get("idempotent-replayed")], [200, "true"]);
    assertEquals(await again.text(), await first.text());
    assertEquals(again.headers.get("raftkv-revision"), first.headers.get("raftkv-revision"));
    assertEquals(again.headers.get("etag"), first.headers.get("etag"));
    for (const other of others) {
      const differs = await send(app, writeOf(route, { ...own, ...other }), "8e03978e-40d5-43dd");
      await assertFailure(differs, 422, "idempotency_key_reused");
    }
    assertEquals(app.service.status().revision, revision);
    assertEquals((await send(app, write, '"another"')).headers.get("idempotent-replayed"), null);
  });
}

Deno.test("a quoted Idempotency-Key equals its unquoted form and is never parsed as session/sequence", async () => {
  const app = await appWithData();
  const write = { method: "POST", path: "/v1/increment", body: '{"key":"n"}' };
  const isReplayed = async (key: string) =>
    (await send(app, write, key)).headers.get("idempotent-replayed") === "true";
  const names = ["order-45", '"order-45"', '"a\\"b\\\\"', 'a"b\\', '"1/1"', '"1/1"'];
  const replayed = [];
  for (const name of names) replayed.push(await isReplayed(name));
  assertEquals(replayed, [false, true, false, true, false, true]);
  for (const name of ['""', '"a b"']) {
    await assertFailure(await send(app, write, name), 400, "invalid_argument");
  }
});

Deno.test("a retry with different whitespace, URL encoding or timeout is still an idempotent replay", async () => {
  const app = await appWithData();
  const write = { method: "PUT", path: "/v1/kv/a", body: '{"value":{"b":1}}' };
  await send(app, write, "key");
  const again = { ...write, path: "/v1/kv/%61?timeout=2s", body: ' { "value": { "b" : 1 } } ' };
  assertEquals((await send(app, again, "key")).headers.get("idempotent-replayed"), "true");
});

Deno.test("a 412 response is replayed for the same Idempotency-Key even after the condition becomes true", async () => {
  const app = await appWithData();
  const send = () =>
    app.request("/v1/kv/a", {
      method: "PUT",
      body: '{"value":2}',
      headers: { "if-none-match": "*", "idempotency-key": "key" },
    });
  const first = await send();
  assertEquals(first.headers.get("idempotent-replayed"), null);
  const { error } = await assertFailure(first, 412, "precondition_failed");
  await app.request("/v1/kv/a", { method: "DELETE" });
  const again = await send();
  assertEquals(again.headers.get("idempotent-replayed"), "true");
  assertEquals(await assertFailure(again, 412, "precondition_failed"), { error });
});
