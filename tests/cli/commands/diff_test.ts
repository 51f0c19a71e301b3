import { assert, assertEquals } from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { run } from "../../../cli/run.ts";
import { FakeSurroundings } from "../fake_surroundings.ts";
import { withNode } from "../in_process_node.ts";
import { heavy } from "../../support/heavy.ts";

function refusal(code: ApiError["code"]): Response {
  const { message } = new ApiError(code);
  const error = { code, message, retryable: false, outcome: "not_applied" };
  return Response.json({ error }, { status: 400 });
}

Deno.test(
  "diff prints the same lines for few and for many changes, in both directions",
  heavy,
  () =>
    withNode(async ({ kv, command }) => {
      await kv.put("a/changed", 1);
      await Promise.all(Array.from({ length: 500 }, (_, at) => kv.put(`a/new/kept/${at}`, at)));
      const { revision: from } = await kv.put("a/gone", 1);
      await Promise.all([kv.put("a/changed", 2), kv.put("a/new", 2), kv.delete("a/gone")]);
      await Promise.all(Array.from({ length: 500 }, (_, at) => kv.put(`b/${at}`, at)));
      const { revision: to } = await kv.put("c", 1);
      const diff = async (args: string) =>
        (await command(`diff ${args}`)).stdout.trimEnd().split("\n");
      assertEquals(await diff(`${from} ${to} a/`), [
        "- a/changed = 1",
        "+ a/changed = 2",
        "- a/gone = 1",
        "+ a/new = 2",
      ]);
      for (const args of [`--json ${from} ${to}`, `--json ${to} ${from}`]) {
        const all = await diff(args);
        assertEquals([all.length, all.slice(0, 3)], [504, await diff(`${args} a/`)]);
      }
    }),
);

Deno.test("diff falls back to comparing two key listings if /v1/diff times out", () =>
  withNode(async ({ kv, env, command }) => {
    await Promise.all(Array.from({ length: 501 }, (_, at) => kv.put(`a/${at}`, at)));
    const { revision } = await kv.put("b", 1);
    let scans = 0;
    await using proxy = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ url }) => {
      const { pathname, search } = new URL(url);
      // Discovery and WebSockets would go around the proxy.
      if (pathname === "/v1/kv") return fetch(env.RAFTKV_ENDPOINTS + pathname + search);
      if (pathname === "/v1/diff") scans += 1;
      return refusal(pathname === "/v1/diff" ? "timeout" : "route_not_found");
    });
    const flags = `--node 127.0.0.1:${proxy.addr.port} --timeout 60s`;
    const { stdout } = await command(`diff ${revision - 1} ${revision} ${flags}`);
    assertEquals([stdout, scans], ["+ b = 1\n", 1]);
  }));

Deno.test(
  "diff needs few requests and writes for many changes, and prints those before a failure",
  heavy,
  () =>
    withNode(async ({ kv, env }) => {
      const putAll = (prefix: string, length: number) =>
        Promise.all(Array.from({ length }, (_, at) => kv.put(`${prefix}${at}`, at)));
      const { revision: empty } = await kv.put("other", 1);
      await putAll("k/a/", 600);
      const { revision: filled } = await kv.put("other", 2);
      await putAll("k/b/", 100);
      const { revision: last } = await kv.put("other", 3);
      let [paths, refusesCursors]: [string[], boolean] = [[], false];
      await using proxy = Deno.serve(
        { hostname: "127.0.0.1", port: 0, onListen() {} },
        (request) => {
          const { pathname, search, searchParams } = new URL(request.url);
          const isRefused = refusesCursors && searchParams.has("cursor");
          if (isRefused || !["/v1/kv", "/v1/diff"].includes(pathname)) {
            return refusal(isRefused ? "compacted" : "route_not_found");
          }
          paths.push(pathname);
          return fetch(env.RAFTKV_ENDPOINTS + pathname + search);
        },
      );
      const diff = async (from: number) => {
        paths = [];
        const line = `diff ${from} ${last} k/ --node 127.0.0.1:${proxy.addr.port} --timeout 60s`;
        const context = new FakeSurroundings(line.split(" "));
        const code = await run(context);
        assert(paths.length < 20, `${paths.length} requests`);
        const lines = context.stdout.text.split("\n").length - 1;
        return { code, lines, writes: context.stdout.writes, scans: paths.includes("/v1/diff") };
      };
      assertEquals(await diff(empty), { code: 0, lines: 700, writes: 1, scans: false });
      assertEquals(await diff(filled), { code: 0, lines: 100, writes: 1, scans: true });
      refusesCursors = true;
      assertEquals(await diff(empty), { code: 1, lines: 500, writes: 1, scans: false });
    }),
);

Deno.test("diff distinguishes keys that are not valid UTF-8", () =>
  withNode(async ({ kv, env, command }) => {
    const call = async (method: string, byte: number) => {
      const body = JSON.stringify({ key: Uint8Array.of(0x62, byte).toBase64() });
      const url = `${env.RAFTKV_ENDPOINTS}/v3/kv/${method}`;
      await (await fetch(url, { method: "POST", body })).text();
    };
    for (const byte of [0x80, 0x81]) await call("put", byte);
    const { revision } = await kv.put("b\u00e9", 1);
    await call("deleterange", 0x80);
    assertEquals((await command(`diff ${revision}`)).stdout, '- "b\\udc80" = \n');
  }));
