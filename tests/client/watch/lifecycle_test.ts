// A mirror and a registration limit or explain their wait at the start, and never end in silence.

import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { type ConnectedClient, KvError, type MirrorOptions } from "@raftkv/client";
import { heavy } from "../../support/heavy.ts";
import { FakeNetwork, TRANSPORTS } from "../../support/client/fake_network.ts";
import { withStore } from "../../support/client/virtual_store.ts";

type Open = (kv: ConnectedClient, options?: MirrorOptions) => Promise<unknown>;

const CALLS: Readonly<Record<string, Open>> = {
  mirror: (kv, options) => kv.mirror("a", options),
  registration: (kv, options) => kv.register("a", 1, options),
};

/** Collects the warnings of the console. */
function captureWarnings(): string[] & Disposable {
  const { warn } = console;
  const lines: string[] = [];
  console.warn = (line) => lines.push(line);
  return Object.assign(lines, { [Symbol.dispose]: () => void (console.warn = warn) });
}

for (const [name, open] of Object.entries(CALLS)) {
  Deno.test(`a ${name} that times out while opening reports the cause, and leaves no requests or timers`, () =>
    withStore(async (store) => {
      store.stop();
      const { kv, requests, timers } = store.program();
      await assertRejects(() => open(kv, { timeoutMs: NaN }), RangeError);
      const { code, message } = await assertRejects(() => open(kv, { timeoutMs: 2_000 }), KvError);
      assertEquals(code, "timeout");
      assertMatch(message, /of "a" after 2000 ms \(.*refused/i);
      requests.length = 0;
      store.start();
      await store.pass(5_000);
      assertEquals([requests, timers.size], [[], 0]);
    }));

  Deno.test(
    `opening a ${name} fails over from an unresponsive node within its timeoutMs`,
    heavy,
    () =>
      withStore(async (store) => {
        const program = store.program();
        let count = 0;
        program.intercept = (request, send) =>
          /\/v1\/(?:kv|sessions)/.test(request) && ++count === 1
            ? store.pass(4_000).then(send)
            : send();
        await open(program.kv, { timeoutMs: 3_000 });
        assertEquals([count > 1, program.errors], [true, []]);
      }, { joiners: 2 }),
  );

  for (const transport of TRANSPORTS) {
    Deno.test(`a ${name} that times out on a leaderless cluster mentions the leader in its error (${transport})`, async () => {
      const network = new FakeNetwork();
      network.set({ lacksLeader: true });
      const kv = network.connect(transport);
      await network.time.run(
        assertRejects(() => open(kv, { timeoutMs: 2_000 }), KvError, "leader"),
      );
      await network.time.run(kv.close());
    });
  }

  Deno.test(`without onError, a ${name} that is still opening after the client's timeout logs one warning`, async () => {
    const network = new FakeNetwork();
    network.cluster.fault = () => "refuse";
    using warnings = captureWarnings();
    const clients = [{}, { onError() {} }]
      .map((options) => network.connect("HTTP", { ...options, timeoutMs: 2_000 }));
    for (const kv of clients) open(kv).catch(() => {});
    await network.time.pass(1_900);
    assertEquals(warnings.length, 0);
    await network.time.pass(200);
    assertMatch(warnings[0]!, /^RaftKV: Still waiting for the \w+ of "a" \(.*ECONNREFUSED/);
    await network.time.pass(90_000);
    assertEquals(warnings.length, 1);
    for (const kv of clients) await network.time.run(kv.close());
  });

  Deno.test(`timeoutMs does not close an open ${name}, and a signal that times out is reported to onError`, () =>
    withStore(async (store) => {
      const { kv, errors } = store.program();
      const limit = new AbortController();
      await open(kv, { timeoutMs: 2_000, signal: limit.signal });
      await store.pass(3_000);
      assertEquals(errors, []);
      limit.abort(new DOMException("Signal timed out", "TimeoutError"));
      assertMatch(errors.join("\n"), /^Error: Closed the \w+ of "a": .* use timeoutMs$/);
    }));
}

Deno.test(
  "a register call that times out deletes a key whose put got no response",
  () =>
    withStore(async (store) => {
      const program = store.program();
      program.intercept = async (request, send) => {
        const response = await send();
        if (request.startsWith("PUT")) await store.pass(3_000);
        return response;
      };
      const registering = program.kv.register("a", 1, { ttl: 600, timeoutMs: 2_000 });
      const { kv } = store.program();
      await store.until(async () => await kv.get("a") !== null);
      await assertRejects(() => registering, KvError, "Gave up");
      assertEquals(await kv.get("a"), null);
    }),
);

Deno.test("a register call that times out on another client's key says so, and leaves no lease", () =>
  withStore(async (store) => {
    const { kv } = store.program();
    await kv.put("a", "foreign");
    await assertRejects(() => kv.register("a", 1, { timeoutMs: 2_000 }), KvError, "Somebody else");
    assertEquals(await Array.fromAsync(kv.leases()), []);
  }));
