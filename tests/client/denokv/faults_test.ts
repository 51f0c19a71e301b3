// The client against scripted nodes, in virtual time.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { ApiError, type FailureCode } from "@raftkv/core/api";
import { SNAPSHOT_READ, SNAPSHOT_READ_OUTPUT, WATCH_OUTPUT } from "@raftkv/core/kv-connect";
import { KvError, openKv } from "@raftkv/denokv";
import { encodeKey } from "@raftkv/denokv/key";
import { failureBody } from "../../../server/service/calls/error_response.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";
import { type Script, ScriptedSocket } from "./scripted_socket.ts";

/** Watches always use HTTP, so only the tests of reads run on both transports. */
const VARIANTS = [["", "HTTP"], [", over a WebSocket", "WebSocket"]] as const;

/** Opens a database whose nodes run `script` on one transport, and serve no call on the other. */
function openScripted(
  timers: VirtualTime,
  script: Script,
  transport: "HTTP" | "WebSocket" = "HTTP",
) {
  return openKv({
    timers,
    endpoints: ["http://n1", "http://n2"],
    discover: false,
    random: () => 0,
    fetch: async (url, init) =>
      transport === "HTTP" && url.includes("/deno/") ? await script(url, init) : Response.json({}),
    webSocket: transport === "WebSocket" && ((url) => new ScriptedSocket(url, script)),
  });
}

function binary(body: Uint8Array | ReadableStream): Response {
  const type = body instanceof ReadableStream
    ? "application/octet-stream"
    : "application/x-protobuf";
  return new Response(body as BodyInit, { headers: { "content-type": type } });
}

function failure(code: FailureCode): Response {
  return Response.json(failureBody(new ApiError(code)), { status: 400 });
}

for (const [suffix, transport] of VARIANTS) {
  Deno.test(`a request fails over from a hanging node after 1.5 seconds${suffix}`, async () => {
    const time = new VirtualTime();
    await using kv = await openScripted(
      time,
      (url, { signal }) =>
        url.startsWith("http://n1")
          ? new Promise((_, reject) => signal?.addEventListener("abort", reject))
          : binary(SNAPSHOT_READ_OUTPUT.encode({ ranges: [{ count: 7 }] })),
      transport,
    );
    assertEquals([await time.run(kv.count({ prefix: [] })), time.nowMs()], [7, 1_500]);
  });
}

Deno.test("a watch reconnects when its stream goes silent, and re-emits unchanged values only with raw: true", async () => {
  for (const [raw, expected] of [[false, ["01", "02"]], [true, ["01", "01"]]] as const) {
    const time = new VirtualTime();
    const versions = ["\x01", "\x01"];
    await using kv = await openScripted(time, () => {
      const entryIfChanged = { encoding: 3, versionstamp: versions.shift() ?? "\x02" };
      const output = WATCH_OUTPUT.encode({ keys: [{ entryIfChanged }] });
      // A ping, a message and a part of another, byte by byte.
      const bytes = [0, 0, 0, 0, output.length, 0, 0, 0, ...output, 9, 0];
      return binary(
        new ReadableStream({
          start: (stream) => bytes.forEach((byte) => stream.enqueue(Uint8Array.of(byte))),
        }),
      );
    });
    const reader = kv.watch([["a"]], { raw }).getReader();
    for (const version of expected) {
      assertEquals((await time.run(reader.read())).value?.[0].versionstamp, version);
    }
    assertEquals(time.nowMs(), raw ? 7_000 : 14_000);
  }
});

for (const [suffix, transport] of VARIANTS) {
  Deno.test(`a list shrinks batches that are too large, and continues after a failure${suffix}`, async () => {
    const keys = [1, 2, 3].map((part) => encodeKey([part]));
    let isDenied = false;
    await using kv = await openScripted(new VirtualTime(), (_, { body }) => {
      const { start = "", limit = 0 } = SNAPSHOT_READ.decode(body as Uint8Array).ranges![0]!;
      if (isDenied || limit > 1) return failure(isDenied ? "permission_denied" : "range_too_large");
      const values = keys.filter((key) => key >= start).slice(0, limit).map((key) => ({ key }));
      return binary(SNAPSHOT_READ_OUTPUT.encode({ ranges: [{ values }] }));
    }, transport);
    const list = kv.keys({ prefix: [] });
    assert(!(await list.next()).done);
    isDenied = true;
    await assertRejects(() => list.next(), KvError);
    isDenied = false;
    assertEquals(await Array.fromAsync(list, ({ key }) => key), [[2], [3]]);
  });
}

Deno.test("a 200 response that is not Deno KV's protocol fails as unrecognized, not as a missing key", async () => {
  await using kv = await openScripted(new VirtualTime(), () => new Response(""));
  assertEquals((await assertRejects(() => kv.get([1]), KvError)).code, "unrecognized");
});
