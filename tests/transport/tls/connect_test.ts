import { assertEquals, assertRejects } from "@std/assert";
import { connectTls } from "../../../transport/tls/connect.ts";
import { until } from "../../support/harness/until.ts";

Deno.test("aborting connectTls during a stalled TLS handshake closes the socket, even without a CA file", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const attempt = new AbortController();
  const url = `https://127.0.0.1:${listener.addr.port}`;
  const dial = connectTls(url, { protocol: "http/1.1", signal: attempt.signal });
  using accepted = await listener.accept();
  const hello = new Uint8Array(16_384);
  await accepted.read(hello);
  assertEquals(hello[0], HANDSHAKE_RECORD);
  attempt.abort();
  await assertRejects(() => dial);
  let isClosed = false;
  accepted.readable.pipeTo(new WritableStream()).catch(() => {}).then(() => isClosed = true);
  await until("the socket to close", () => isClosed);
});

const HANDSHAKE_RECORD = 22;
