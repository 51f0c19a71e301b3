import { assertEquals } from "@std/assert";
import { type AppUnderTest, appUnderTest, assertFailure } from "../app_under_test.ts";

async function post({ request }: AppUnderTest, path: string, body: unknown): Promise<Response> {
  const text = typeof body === "string" ? body : JSON.stringify(body);
  return await request(path, { method: "POST", body: text });
}

async function txn(app: AppUnderTest, body: unknown) {
  const answer = await post(app, "/v1/txn", body);
  assertEquals(answer.status, 200, await answer.clone().text());
  return await answer.json();
}

function write(app: AppUnderTest, path: string, init: RequestInit): Promise<Response> {
  return app.request(path, { method: "PUT", body: '{"value":1}', ...init });
}

Deno.test("PUT returns the key's revisions and ETag, and the previous value with prevKv=true", async () => {
  const app = appUnderTest();
  const first = await write(app, "/v1/kv/a?prevKv=true", {});
  assertEquals([first.status, first.headers.get("etag")], [200, '"2"']);
  const written = { key: "a", createRevision: 2, modRevision: 2, version: 1, revision: 2 };
  assertEquals(await first.json(), { ...written, prevKv: null });
  const second = await write(app, "/v1/kv/a?prevKv=true", { body: '{"value":"x"}' });
  const { prevKv } = await second.json();
  assertEquals(prevKv, { key: "a", value: 1, createRevision: 2, modRevision: 2, version: 1 });
});

Deno.test("the error for an invalid If-Match header uses the HTTP header's name", async () => {
  const app = appUnderTest();
  const refused = await write(app, "/v1/kv/a", { headers: { "if-match": "12" } });
  const { error } = await assertFailure(refused, 400, "invalid_argument");
  assertEquals(error.message, "The header If-Match must be * or revisions in quotes, 64 at most.");
});

Deno.test("arbitrary binary values round-trip, and one over 1 MiB gets 413", async () => {
  const app = appUnderTest();
  const body = Uint8Array.from({ length: 256 }, (_, i) => i);
  const headers = { "content-type": "application/octet-stream" };
  assertEquals((await write(app, "/v1/kv/a", { body, headers })).status, 200);
  const raw = await app.request("/v1/kv/a", { headers: { accept: "application/octet-stream" } });
  assertEquals(new Uint8Array(await raw.arrayBuffer()), body);
  const { value, encoding } = await (await app.request("/v1/kv/a")).json();
  assertEquals([value, encoding], [body.toBase64(), "base64"]);
  const empty = await write(app, "/v1/kv/e", { body: new Uint8Array(), headers });
  assertEquals(empty.status, 200);
  const tooLarge = await write(app, "/v1/kv/b", { body: new Uint8Array(1_048_577), headers });
  await assertFailure(tooLarge, 413, "value_too_large");
});

Deno.test("a PUT with Content-Range or Content-Encoding: gzip is rejected", async () => {
  const app = appUnderTest();
  for (const path of ["/kv/a", "/v1/kv/a", "/v1/key?key=a"]) {
    const range = await write(app, path, { headers: { "content-range": "bytes 0-4/10" } });
    await assertFailure(range, 400, "invalid_argument");
    const coded = await write(app, path, { headers: { "content-encoding": "gzip" } });
    await assertFailure(coded, 415, "unsupported_encoding");
  }
  assertEquals(app.service.proposals, []);
  const plain = await write(app, "/v1/kv/a", { headers: { "content-encoding": "identity" } });
  assertEquals(plain.status, 200);
});

Deno.test("DELETE with prevKv=true returns the value only to the first caller", async () => {
  const app = appUnderTest();
  await write(app, "/v1/kv/job", { body: '{"value":"work"}' });
  const take = async () =>
    await (await app.request("/v1/kv/job?prevKv=true", { method: "DELETE" })).json();
  const { deleted, prevKv } = await take();
  assertEquals([deleted, prevKv.value], [1, "work"]);
  const second = await take();
  assertEquals([second.deleted, second.prevKv], [0, null]);
});

Deno.test("a range delete takes one revision and requires an explicit prefix or range", async () => {
  const app = appUnderTest();
  for (const key of ["a", "b/1", "b/2", "c", "d"]) await write(app, `/v1/kv/${key}`, {});
  const remove = (query: string) => app.request(`/v1/kv?${query}`, { method: "DELETE" });
  assertEquals(await (await remove("prefix=b/&prevKv=true")).json(), {
    deleted: 2,
    prevKvs: [
      { key: "b/1", value: 1, createRevision: 3, modRevision: 3, version: 1 },
      { key: "b/2", value: 1, createRevision: 4, modRevision: 4, version: 1 },
    ],
    revision: 7,
  });
  assertEquals(await (await remove("start=c&end=d")).json(), { deleted: 1, revision: 8 });
  for (const query of ["", "prevKv=true", "timeout=1s"]) {
    await assertFailure(await remove(query), 400, "invalid_argument");
  }
  assertEquals(await (await remove("all=true")).json(), { deleted: 2, revision: 9 });
});

Deno.test("a range delete of more than 4,096 keys fails with range_too_large and deletes nothing", async () => {
  const app = appUnderTest();
  for (let from = 0; from < 4_097; from += 128) {
    const count = Math.min(128, 4_097 - from);
    const success = Array.from({ length: count }, (_, i) => ({
      put: { key: `k${from + i}`, value: 0 },
    }));
    await txn(app, { success });
  }
  const remove = () => app.request("/v1/kv?prefix=k", { method: "DELETE" });
  await assertFailure(await remove(), 400, "range_too_large");
  await app.request("/v1/kv/k0", { method: "DELETE" });
  assertEquals((await (await remove()).json()).deleted, 4_096);
});

Deno.test("a transaction runs one branch and returns a response for each of its operations", async () => {
  const app = appUnderTest();
  const body = {
    compare: [{ key: "lock", target: "version", result: "=", value: 0 }],
    success: [
      { put: { key: "lock", value: "me", prevKv: true } },
      { increment: { key: "n", delta: 5, max: "5" } },
      { get: { key: "lock" } },
      { range: { prefix: "", keysOnly: true } },
      {
        txn: {
          compare: [{ key: "n", target: "value", value: 5 }],
          success: [{ delete: { key: "x" } }],
        },
      },
    ],
    failure: [{ get: { key: "lock" } }],
  };
  const lock = { key: "lock", value: "me", createRevision: 2, modRevision: 2, version: 1 };
  const written = { createRevision: 2, modRevision: 2, version: 1 };
  assertEquals(await txn(app, body), {
    succeeded: true,
    responses: [
      { put: { ...written, prevKv: null } },
      { increment: { value: "5", ...written } },
      { get: { kv: lock } },
      {
        range: {
          items: [{ key: "lock", ...written }, { key: "n", ...written }],
          count: 2,
          more: false,
        },
      },
      { txn: { succeeded: true, responses: [{ delete: { deleted: 0 } }] } },
    ],
    revision: 2,
  });
  assertEquals(await txn(app, body), {
    succeeded: false,
    responses: [{ get: { kv: lock } }],
    revision: 3,
  });
});

Deno.test("values in a transaction keep every digit, and may be bytes", async () => {
  const app = appUnderTest();
  const value = '{"a":12345678901234567890,"b":[1.50,-0,1e400],"c":{"__proto__":1,"d":"\\ud800"}}';
  const put = `{"put":{"key":"a","value":${value}}}`;
  await txn(app, `{"success":[${put},{"put":{"key":"b","value":"AAH/","encoding":"base64"}}]}`);
  const { body } = await app.request("/v1/kv/a", {
    headers: { accept: "application/octet-stream" },
  });
  assertEquals(await new Response(body).text(), value);
  const { succeeded } = await txn(app, {
    compare: [{ key: "b", target: "value", value: "AAH/", encoding: "base64" }],
  });
  assertEquals(succeeded, true);
});

Deno.test("increment is exact across the int64 range, with the delta as a JSON number or string", async () => {
  const app = appUnderTest();
  const add = async (fields: string) =>
    await (await post(app, "/v1/increment", `{"key":"n"${fields}}`)).json();
  assertEquals(await add(""), {
    key: "n",
    value: "1",
    createRevision: 2,
    modRevision: 2,
    version: 1,
    revision: 2,
  });
  assertEquals((await add(',"delta":9007199254740993')).value, "9007199254740994");
  assertEquals((await add(',"delta":"9214364837600034813"')).value, "9223372036854775807");
  assertEquals((await add("")).error.code, "out_of_range");
  assertEquals((await add(',"delta":-9007199254740992')).value, "9214364837600034815");
  assertEquals((await add(',"delta":9.007199254740991e15')).value, "9223372036854775806");
  assertEquals((await add(',"delta":1.0')).value, "9223372036854775807");
  assertEquals((await add(',"delta":-9223372036854775808')).value, "-1");
  assertEquals((await add(',"delta":-1,"min":-1')).error.code, "out_of_range");
  assertEquals(
    await (await app.request("/kv/n")).text().then((text) => text.includes('"value":-1,')),
    true,
  );
  await write(app, "/v1/kv/n", { body: '{"value":"1"}' });
  assertEquals((await add("")).error.code, "not_an_integer");
  for (
    const bad of [
      "1.5",
      '"1.5"',
      "9223372036854775808",
      '"x"',
      '""',
      "null",
      '"1e3"',
      "true",
      "[1]",
    ]
  ) {
    const answer = await post(app, "/v1/increment", `{"key":"n","delta":${bad}}`);
    await assertFailure(answer, 400, "invalid_body");
  }
  await assertFailure(
    await post(app, "/v1/increment", { key: "n", min: 2, max: 1 }),
    400,
    "invalid_body",
  );
});

Deno.test("a repeated session sequence number replays the first response, or gets 422 for a different request", async () => {
  const app = appUnderTest();
  const { session } = await (await post(app, "/sessions", "")).json();
  const headers = { "idempotency-key": `${session}/1` };
  const send = () => app.request("/v1/increment", { method: "POST", body: '{"key":"n"}', headers });
  const first = await (await send()).json();
  const second = await send();
  assertEquals(second.headers.get("idempotent-replayed"), "true");
  assertEquals(await second.json(), first);
  await assertFailure(await write(app, "/v1/kv/a", { headers }), 422, "idempotency_key_reused");
});

Deno.test("the error for a transaction that may write a key twice names the key, also for nested writes and ranges", async () => {
  const app = appUnderTest();
  const put = (key: string) => ({ put: { key, value: 1 } });
  const cases: [unknown[], string][] = [
    [[put("a"), put("é"), put("é")], '"é"'],
    [[put("a"), put("ab"), { delete: { prefix: "ab" } }], '"ab"'],
    [[{ delete: { prefix: "a" } }, { delete: { start: "ab", end: "b" } }], '"ab"'],
    [[put("a"), { txn: { failure: [put("b"), put("b")] } }], '"b"'],
    [[put("c"), { txn: { success: [put("c")] } }], '"c"'],
  ];
  for (const [success, key] of cases) {
    const body = JSON.stringify({ success });
    const { error } = await (await write(app, "/v1/txn", { method: "POST", body })).json();
    assertEquals(error.message, `The transaction may write the key ${key} twice.`);
  }
});

Deno.test("an invalid transaction gets the specific error code and proposes nothing", async () => {
  const app = appUnderTest();
  const get = { get: { key: "a" } };
  const put = { put: { key: "a", value: 1 } };
  let nested: unknown = { success: [] };
  for (let depth = 1; depth < 9; depth++) nested = { success: [{ txn: nested }] };
  const cases: [unknown, string][] = [
    [{ success: [put, put] }, "duplicate_key"],
    [{ failure: [put, { delete: { all: true } }] }, "duplicate_key"],
    [{ success: Array.from({ length: 129 }, () => get) }, "too_many_operations"],
    [{ success: Array.from({ length: 20_000 }, () => get) }, "too_many_operations"],
    [nested, "too_many_operations"],
    [{ success: [{ put: { key: "", value: 1 } }] }, "invalid_key"],
    [{ success: [{ get: { key: "k".repeat(2_049) } }] }, "invalid_key"],
    [{ success: [{ put: { key: "a" } }] }, "invalid_body"],
    [{ success: [{ put: { key: 1, value: 1 } }] }, "invalid_body"],
    [{ success: [{ put: { key: "\ud800", value: 1 } }] }, "invalid_key"],
    [{ success: [{ put: { key: "a", value: 1, expires: 5 } }] }, "invalid_body"],
    [{ success: [{ put: { key: "a", value: "?", encoding: "base64" } }] }, "invalid_body"],
    [{ success: [{ put: { key: "a", value: 1, encoding: "hex" } }] }, "invalid_body"],
    [{ success: [{ ...get, ...put }] }, "invalid_body"],
    [{ success: [{}] }, "invalid_body"],
    [{ success: [{ move: { key: "a" } }] }, "invalid_body"],
    [{ success: get }, "invalid_body"],
    [{ success: [{ delete: {} }] }, "invalid_body"],
    [{ success: [{ delete: { key: "a", prefix: "b" } }] }, "invalid_body"],
    [{ success: [{ delete: { prefix: "a", end: "b" } }] }, "invalid_body"],
    [{ success: [{ range: { prefix: "a", limit: 0 } }] }, "invalid_body"],
    [{ success: [{ range: { prefix: "a", limit: 1_001 } }] }, "invalid_body"],
    [{ success: [{ range: { prefix: "a", order: "up" } }] }, "invalid_body"],
    [{ compares: [] }, "invalid_body"],
    [{ compare: [{ key: "a", target: "age", value: 1 }] }, "invalid_body"],
    [{ compare: [{ key: "a", target: "mod", result: "==", value: 1 }] }, "invalid_body"],
    [{ compare: [{ key: "a", target: "mod", value: -1 }] }, "invalid_body"],
    [{ compare: [{ key: "a", target: "mod" }] }, "invalid_body"],
    [{ compare: [{ key: "a", target: "mod", value: 1, encoding: "base64" }] }, "invalid_body"],
    [{ compare: [{ target: "count", value: 1 }] }, "invalid_body"],
    ['{"compare":[{"key":"a","target":"mod","value":9007199254740992}]}', "invalid_body"],
    ['{"compare":[{"key":"a","target":"mod","value":9223372036854775808}]}', "invalid_body"],
    ["[".repeat(100_000), "invalid_body"],
    [
      `{"success":[{"put":{"key":"a","value":${"[".repeat(101)}${"]".repeat(101)}}}]}`,
      "invalid_body",
    ],
    ["12345678901234567890", "invalid_body"],
    ["null", "invalid_body"],
    ["{", "invalid_json"],
    ["", "invalid_json"],
  ];
  for (const [body, code] of cases) {
    await assertFailure(await post(app, "/v1/txn", body), 400, code);
  }
  const large = { success: [{ put: { key: "a", value: "v".repeat(1_048_577) } }] };
  await assertFailure(await post(app, "/v1/txn", large), 413, "value_too_large");
  assertEquals(app.service.proposals, []);
});
