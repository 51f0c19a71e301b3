// The compression of the headers of responses, as nghttp2 reads it.

import { assertEquals, assertLess } from "@std/assert";
import { ByteWriter } from "@raftkv/core/codec";
import * as fc from "fast-check";
import { once } from "node:events";
import { connect } from "node:http2";
import { HpackDecoder, HpackEncoder } from "../../../server/listener/http2/hpack.ts";
import { listenPlain } from "../../../server/listener/plain_listener.ts";

/** More names than the table has room for, and values on both sides of the sizes that it takes. */
const NAMES = Array.from({ length: 120 }, (_, at) => `x-${at}`);
const VALUES = ["", "a", "b", "c".repeat(127), "d".repeat(300)];
const BLOCKS =
  (await fc.sample(fc.dictionary(fc.constantFrom(...NAMES), fc.constantFrom(...VALUES)), {
    seed: 1,
    numRuns: 120,
  })).map((block) => ({ ...block }));

for (const headerTableSize of [0, 100, 4_096, 65_536]) {
  Deno.test(`random response headers round-trip to a client with an HPACK table of ${headerTableSize} bytes`, async () => {
    const listener = listenPlain({ host: "127.0.0.1", port: 0 }, ({ path }) => {
      const at = Number(path.slice(1));
      return { status: at % 2 === 0 ? 200 : 404, headers: BLOCKS[at]!, body: null };
    });
    const session = connect(`http://127.0.0.1:${listener.port}`, { settings: { headerTableSize } });
    for (const [at, block] of BLOCKS.entries()) {
      // A client may shrink a table that is in use.
      if (at === 80) session.settings({ headerTableSize: 50 });
      const [headers] = await once(session.request({ ":path": `/${at}` }).resume(), "response");
      const own = Object.entries(headers).filter(([name]) => name.startsWith("x-"));
      assertEquals([headers[":status"], own], [at % 2 === 0 ? 200 : 404, Object.entries(block)]);
    }
    await new Promise<void>((resolve) => session.close(resolve));
    await listener.close();
  });
}

Deno.test("HpackEncoder shrinks headers that repeat those of the previous response to a few bytes", () => {
  const [encoder, decoder] = [new HpackEncoder(), new HpackDecoder()];
  const sizes = ["1", "2"].map((revision) => {
    const fields = { "content-type": "application/json", "raftkv-node": "n1", etag: revision };
    const writer = new ByteWriter();
    encoder.encode(writer, 200, fields);
    const values = decoder.decode(writer.finish()).map(({ value }) => value);
    assertEquals(values, ["200", ...Object.values(fields)]);
    return writer.sizeBytes;
  });
  assertLess(sizes[1]!, 8);
});
