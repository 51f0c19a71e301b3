// Renewals get past the data that a program transfers over a slow link, in virtual time.

import { assertEquals, assertGreater } from "@std/assert";
import { VirtualWebSocket } from "../../../sim/nodes/world/web_socket.ts";
import { type VirtualProgram, withStore } from "../../support/client/virtual_store.ts";
import { heavy } from "../../support/heavy.ts";

const DOCUMENT = "x".repeat(10_000);
const ttl = 3;

/** Tells that a large message is arriving, as the client's own sockets do. */
class ReportingSocket extends VirtualWebSocket {
  override addEventListener(...[type, listen]: Parameters<VirtualWebSocket["addEventListener"]>) {
    super.addEventListener(type, listen);
    if (type === "message") super.addEventListener("read", listen);
  }
}

for (const direction of ["reads", "writes"]) {
  Deno.test(
    `leases are renewed over one extra WebSocket while bulk ${direction} saturate a slow link`,
    heavy,
    () =>
      withStore(async (store) => {
        const { network, world } = store.site;
        let sockets = 0;
        const program: VirtualProgram = store.program({
          timeoutMs: 60_000,
          webSocket(url, protocol) {
            sockets++;
            return new ReportingSocket(network, program.process, { url, protocol });
          },
        });
        const { kv } = program;
        await kv.put("document", DOCUMENT);
        const claims = [
          await kv.lock("a", { ttl }),
          await kv.namespace("team").lock("b", { ttl }),
          await kv.lease({ ttl }),
        ];
        await kv.register("services/a", 1, { ttl });
        kv.lock("a", { ttl }).catch(() => {});
        await store.pass(500);
        const leases = await Array.fromAsync(kv.leases());

        network.throttle(program.process.address, 1_000_000);
        const startMs = world.nowMs;
        const transfer = () =>
          direction === "reads" ? kv.get("document") : kv.put("copy", DOCUMENT);
        await Promise.all(Array.from({ length: 120 }, transfer));

        assertGreater(world.nowMs - startMs, 3 * ttl * 1_000);
        assertEquals(claims.map(({ signal }) => signal.aborted), [false, false, false]);
        assertEquals([leases.length, await Array.fromAsync(kv.leases())], [5, leases]);
        assertEquals([sockets, program.requests], [2, []]);
      }),
  );
}
