import { assertEquals } from "@std/assert";
import { setImmediate } from "node:timers/promises";
import { openWire } from "../../bench/compare/wire.ts";

Deno.test("a write on a benchmark connection that the server has closed is reported as a failure", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const closed = Promise.withResolvers<void>();
  let failures = 0;
  using wire = await openWire(new URL(`http://127.0.0.1:${listener.addr.port}`), {
    tls: {},
    protocol: "http/1.1",
    onBytes: ({ length }) => length,
    onFailure() {
      failures += 1;
      closed.resolve();
    },
  });
  (await listener.accept()).close();
  await closed.promise;
  await setImmediate();
  await wire.write(Uint8Array.of(1));
  assertEquals(failures, 2);
});
