// Faults of Deno's client of KV Connect.

import { Buffer } from "node:buffer";
import { assertEquals } from "@std/assert";
import { STATUS, WATCH_OUTPUT, type WatchOutput } from "@raftkv/core/kv-connect";
import { assertFault, LOOPBACK, resultOfScript } from "./fault.ts";

const METADATA = {
  version: 3,
  databaseId: "00000000-0000-4000-8000-000000000000",
  endpoints: [{ url: "/database", consistency: "strong" }],
  token: "token",
  expiresAt: "2999-01-01T00:00:00Z",
};

/** Returns the state of a key that was set to bytes. Its name is the tuple of one string. */
function changed(name: string) {
  const key = `\x02${name}\0`;
  const entryIfChanged = { key, value: Uint8Array.of(1), encoding: 3, versionstamp: "0123456789" };
  return { changed: true, entryIfChanged };
}

function frameOf(keys: NonNullable<WatchOutput["keys"]>): Uint8Array {
  const message = WATCH_OUTPUT.encode({ status: STATUS.success, keys });
  const length = Buffer.alloc(4);
  length.writeUInt32LE(message.length);
  return Buffer.concat([length, message]);
}

Deno.test("Deno's KV Connect client reports a watched key as deleted when the server marks it unchanged", async () => {
  const frames = [
    frameOf([changed("a"), changed("b")]),
    frameOf([{ changed: false }, changed("b")]),
  ];
  await using server = Deno.serve(
    { ...LOOPBACK, onListen() {} },
    ({ url }) =>
      url.endsWith("/watch") ? new Response(Buffer.concat(frames)) : Response.json(METADATA),
  );
  const [first, second] = await resultOfScript(
    `const kv = await Deno.openKv("http://127.0.0.1:${server.addr.port}");
    const states = kv.watch([["a"], ["b"]], { raw: true }).getReader();
    const hasValues = async () => (await states.read()).value.map(({ value }) => value !== null);
    console.log(JSON.stringify([await hasValues(), await hasValues()]));
    Deno.exit();`,
    {
      flags: ["--unstable-kv", "--allow-net=127.0.0.1", "--allow-env"],
      env: { DENO_KV_ACCESS_TOKEN: "token", NO_PROXY: "127.0.0.1" },
    },
  ) as [boolean[], boolean[]];
  assertEquals(first, [true, true]);
  assertFault(!second[0], {
    "server/kv_connect/watches.ts": "stateOf need not send unchanged keys",
  });
});
