// Documents pass through buffers that a node frees after use. Each must arrive whole, whatever its size.

import { assertEquals } from "@std/assert";
import { ByteSlab } from "@raftkv/core/codec";
import { listenPlain, urlOfAddress } from "@raftkv/server/listener";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { heavy } from "../support/heavy.ts";

/** On both sides of the size of each buffer. */
const SIZES = [2_048, 4_096, 8_192, 16_384, 65_536, 131_072, 262_144].flatMap((
  size,
) => [size - 400, size - 12, size + 1]);

for (const scheme of ["http", "https"]) {
  for (const http1 of [true, false]) {
    Deno.test(
      `JSON values of sizes around each buffer boundary round-trip unchanged: ${scheme}, HTTP/${
        http1 ? 1.1 : 2
      }`,
      heavy,
      async () => {
        await using site = new InProcessCluster();
        const { url } = await site.start(scheme === "https" ? site.tls : {});
        using client = Deno.createHttpClient({
          caCerts: [site.read("ca.crt")],
          http1,
          http2: !http1,
        });
        const textOf = async (key: string, init: RequestInit = {}) =>
          await (await fetch(`${url}/v1/kv/${key}?timeout=30000`, { ...init, client })).text();
        await Promise.all(["a", "é", "😀"].map(async (key) => {
          for (const [at, size] of SIZES.entries()) {
            const json = `[1.0,"${key}${"".padEnd(size, `${key.codePointAt(0)} ${size} `)}"]`;
            const { revision } = JSON.parse(
              await textOf(key, { method: "PUT", body: `{"value":${json}}` }),
            );
            const response = await textOf(key);
            const { modRevision, version } = JSON.parse(response);
            const raw = await textOf(key, { headers: { accept: "application/octet-stream" } });
            const isWhole = response.startsWith(`{"key":"${key}","value":${json},`) &&
              response.endsWith("}\n");
            assertEquals([size, isWhole, raw === json, modRevision, version], [
              size,
              true,
              true,
              revision,
              at + 1,
            ]);
          }
        }));
      },
    );
  }
}

Deno.test("a listenPlain handler can echo and retain a large request body, and send the same buffer twice", async () => {
  const text = "x".repeat(100_000);
  const own = new ByteSlab().copy(new TextEncoder().encode(text));
  const kept: Uint8Array[] = [];
  const listener = listenPlain({ host: "127.0.0.1", port: 0 }, ({ method, body }) => {
    kept.push(body);
    return { status: 200, headers: {}, body: method === "PUT" ? body : own };
  });
  try {
    for (const init of [{ method: "PUT", body: text }, {}, {}]) {
      const response = await fetch(urlOfAddress(listener), init);
      assertEquals(await response.text() === text, true);
    }
    assertEquals(kept[0]!.length, text.length);
  } finally {
    await listener.close();
  }
});
