// Connections without a proxy, which still use TLS for https URLs.

import { assertEquals } from "@std/assert";
import { sendMembersRequest } from "../../../server/membership/members_client.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { FLAG_NAMES } from "../../../server/config/setting_names.ts";

const TLS_HANDSHAKE = 0x16;

/** Returns the first byte of a request to an https URL of this test. */
async function firstByte(ask: (url: string) => Promise<unknown>): Promise<number | undefined> {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const asked = ask(`https://127.0.0.1:${listener.addr.port}`);
  const bytes = new Uint8Array(1);
  {
    using connection = await listener.accept();
    await connection.read(bytes);
  }
  listener.close();
  await asked;
  return bytes[0];
}

Deno.test("nodes and commands use TLS for an https URL", async () => {
  const { signal } = new AbortController();
  const bytes = await Promise.all([
    firstByte((url) =>
      sendMembersRequest(url, {
        host: systemHost,
        config: { names: FLAG_NAMES },
        timeoutMs: 4_000,
        signal,
      })
    ),
    firstByte((url) => raftkv(["get", "a", "--timeout", "4s", "--node", url])),
    firstByte((url) => raftkv(["health", "--timeout", "4s", "--node", url])),
  ]);
  assertEquals(bytes, [TLS_HANDSHAKE, TLS_HANDSHAKE, TLS_HANDSHAKE]);
});

Deno.test("sendMembersRequest follows a 307 redirect over plain HTTP and resends its body", async () => {
  const error = { code: "no_leader", message: "", retryable: true, outcome: "not_applied" };
  const bodies: string[] = [];
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      if (new URL(request.url).pathname !== "/moved") {
        return new Response(null, { status: 307, headers: { location: "/moved" } });
      }
      bodies.push(await request.text());
      return Response.json({ error }, { status: 503 });
    },
  );
  const { kind } = await sendMembersRequest(`http://127.0.0.1:${server.addr.port}`, {
    host: systemHost,
    config: { names: FLAG_NAMES },
    timeoutMs: 60_000,
    signal: new AbortController().signal,
    body: { remove: ["n3"] },
  });
  assertEquals([kind, bodies], ["refused", ['{"remove":["n3"]}']]);
});
